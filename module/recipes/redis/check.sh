#!/bin/bash
# Refuses what cannot be copied, and describes the copy in its last line. Changes nothing.
# shellcheck source=redis.sh
. "${0%/*}/redis.sh" check "$@"
