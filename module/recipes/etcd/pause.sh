#!/bin/bash
# Keeps leases from expiring.
. "${0%/*}/etcd.sh" pause "$@"
