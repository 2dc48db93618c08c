#!/bin/bash
# Lets the server take writes.
. "${0%/*}/run.sh" activate "$@"
