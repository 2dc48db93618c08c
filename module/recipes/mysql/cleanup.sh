#!/bin/bash
# The cleanup hook.
# shellcheck source=mysql.sh
. "${0%/*}/mysql.sh" cleanup "$@"
