#!/bin/bash
# The verify hook.
# shellcheck source=mysql.sh
. "${0%/*}/mysql.sh" verify "$@"
