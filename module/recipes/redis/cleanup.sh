#!/bin/bash
# Stops replication between the versions, and restores the settings that the copy has changed. After an abort, the target
# returns to the data that it had before.
. "${0%/*}/redis.sh" cleanup "$@"
