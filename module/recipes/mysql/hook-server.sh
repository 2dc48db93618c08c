#!/bin/bash
# Runs the hooks of a pause in one process.
. "${0%/*}/mysql.sh" hook-server "$@" 2>&1
