#!/bin/sh
# Runs a module under scripts/ with Debian's Python, which has the client libraries. Another python3 may come first on PATH.
# usage: python.sh FOLDER.MODULE [ARGUMENT...]
PYTHONPATH=$(dirname "$0")/.. exec /usr/bin/python3 -B -P -m "$@"
