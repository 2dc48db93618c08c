#!/bin/bash
# Runs the server.
# shellcheck source=mysql.sh
. "${0%/*}/mysql.sh" start "$@"
