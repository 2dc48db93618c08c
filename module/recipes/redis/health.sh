#!/bin/bash
# Succeeds when the server has loaded its data and accepts clients.
# shellcheck source=redis.sh
. "${0%/*}/redis.sh" health "$@"
