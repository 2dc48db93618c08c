#!/bin/bash
# The activate hook.
. "${0%/*}/mysql.sh" activate "$@"
