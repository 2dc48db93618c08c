#!/bin/bash
# Compares a waiting copy on request.
# shellcheck source=redis.sh
. "${0%/*}/redis.sh" follow "$@"
