#!/bin/bash
# Reloads the server, and fails if an edit of the host's configuration has no effect.
. "${0%/*}/run.sh" reload "$@"
