#!/bin/bash
# Makes the target equal to the source, in either direction.
. "${0%/*}/redis.sh" copy "$@"
