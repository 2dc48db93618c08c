#!/bin/bash
# Runs the hooks of a pause in one process.
. "${0%/*}/etcd.sh" hook-server "$@" 2>&1
