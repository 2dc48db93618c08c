#!/bin/bash
# The verify hook.
. "${0%/*}/mysql.sh" verify "$@"
