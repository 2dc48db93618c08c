#!/bin/bash
# Refuses what cannot be copied, and describes the copy in its last line. Changes nothing.
. "${0%/*}/redis.sh" check "$@"
