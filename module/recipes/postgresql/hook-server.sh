#!/bin/bash
# Runs the hooks of a pause in one process.
. "${0%/*}/run.sh" hook-server "$@" 2>&1
