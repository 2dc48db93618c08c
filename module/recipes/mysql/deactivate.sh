#!/bin/bash
# The deactivate hook.
. "${0%/*}/mysql.sh" deactivate "$@"
