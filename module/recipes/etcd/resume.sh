#!/bin/bash
# Lets leases expire again, and stops the version that lost its clients.
# shellcheck source=etcd.sh
. "${0%/*}/etcd.sh" resume "$@"
