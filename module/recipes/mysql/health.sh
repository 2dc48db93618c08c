#!/bin/bash
# The health hook.
. "${0%/*}/mysql.sh" health "$@"
