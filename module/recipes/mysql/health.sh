#!/bin/bash
# The health hook.
# shellcheck source=mysql.sh
. "${0%/*}/mysql.sh" health "$@"
