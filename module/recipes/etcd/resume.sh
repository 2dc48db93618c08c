#!/bin/bash
# Lets leases expire again, and stops the version that lost its clients.
. "${0%/*}/etcd.sh" resume "$@"
