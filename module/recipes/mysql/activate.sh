#!/bin/bash
# The activate hook.
# shellcheck source=mysql.sh
. "${0%/*}/mysql.sh" activate "$@"
