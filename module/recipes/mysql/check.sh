#!/bin/bash
# The check hook.
# shellcheck source=mysql.sh
. "${0%/*}/mysql.sh" check "$@"
