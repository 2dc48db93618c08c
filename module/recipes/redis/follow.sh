#!/bin/bash
# Compares a waiting copy on request.
. "${0%/*}/redis.sh" follow "$@"
