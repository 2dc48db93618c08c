#!/bin/bash
# The cleanup hook.
. "${0%/*}/mysql.sh" cleanup "$@"
