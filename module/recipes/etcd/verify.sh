#!/bin/bash
# Checks that the copy has a quorum, and compares it with the source.
# shellcheck source=etcd.sh
. "${0%/*}/etcd.sh" verify "$@"
