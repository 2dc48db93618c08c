#!/bin/bash
# The migrate and reverse hook.
# shellcheck source=mysql.sh
. "${0%/*}/mysql.sh" copy "$@"
