#!/bin/bash
# Succeeds when the server has loaded its data and accepts clients.
. "${0%/*}/redis.sh" health "$@"
