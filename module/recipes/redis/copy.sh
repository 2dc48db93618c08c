#!/bin/bash
# Makes the target equal to the source, in either direction.
# shellcheck source=redis.sh
. "${0%/*}/redis.sh" copy "$@"
