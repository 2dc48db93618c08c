#!/bin/bash
# Runs the server with the recipe's defaults, the release's configuration, and the settings that a guest requires.
. "${0%/*}/redis.sh" start "$@"
