#!/bin/sh
# Runs a module with Debian's Python, which has the client libraries. Another python3 may come first on PATH.
# The module's name is its path below scripts/, or else below the checkout's root.
# usage: python.sh FOLDER.MODULE [ARGUMENT...]
scripts=$(dirname "$0")/..
PYTHONPATH=$scripts:$scripts/.. exec /usr/bin/python3 -B -P -m "$@"
