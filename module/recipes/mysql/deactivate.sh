#!/bin/bash
# The deactivate hook.
# shellcheck source=mysql.sh
. "${0%/*}/mysql.sh" deactivate "$@"
