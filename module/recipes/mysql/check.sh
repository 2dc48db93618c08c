#!/bin/bash
# The check hook.
. "${0%/*}/mysql.sh" check "$@"
