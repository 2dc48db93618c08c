#!/bin/bash
# Succeeds when the server accepts connections.
. "${0%/*}/run.sh" health "$@"
