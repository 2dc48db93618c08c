#!/bin/bash
# Runs the server.
. "${0%/*}/mysql.sh" start "$@"
