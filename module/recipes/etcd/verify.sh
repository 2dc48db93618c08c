#!/bin/bash
# Checks that the copy has a quorum, and the source's revision and leases.
# shellcheck source=etcd.sh
. "${0%/*}/etcd.sh" verify "$@"
