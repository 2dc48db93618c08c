#!/bin/bash
# Removes what a cutover has left in both servers, or starts reverse replication.
. "${0%/*}/run.sh" cleanup "$@"
