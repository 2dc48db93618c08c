#!/bin/bash
# Makes the server writable. If an interrupted cutover has left a partial copy, the previous data returns first.
. "${0%/*}/redis.sh" activate "$@"
