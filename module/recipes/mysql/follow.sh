#!/bin/bash
# The follow hook.
. "${0%/*}/mysql.sh" follow "$@"
