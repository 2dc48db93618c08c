#!/bin/bash
# Reports whether the older version follows this one, and ends the replication if it cannot go on.
. "${0%/*}/run.sh" follow "$@"
