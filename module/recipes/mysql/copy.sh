#!/bin/bash
# The migrate and reverse hook.
. "${0%/*}/mysql.sh" copy "$@"
