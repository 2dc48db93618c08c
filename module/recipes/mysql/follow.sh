#!/bin/bash
# The follow hook.
# shellcheck source=mysql.sh
. "${0%/*}/mysql.sh" follow "$@"
