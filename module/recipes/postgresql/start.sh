#!/bin/bash
# Creates the data directory if there is none, and runs the server. Arguments are passed to postgres.
. "${0%/*}/run.sh" start "$@"
