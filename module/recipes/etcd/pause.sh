#!/bin/bash
# Keeps leases from expiring.
# shellcheck source=etcd.sh
. "${0%/*}/etcd.sh" pause "$@"
