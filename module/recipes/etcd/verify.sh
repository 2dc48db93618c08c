#!/bin/bash
# Checks that the copy has a quorum, and compares it with the source.
. "${0%/*}/etcd.sh" verify "$@"
