#!/bin/bash
# Restores a snapshot of the source in the target.
# shellcheck source=etcd.sh
. "${0%/*}/etcd.sh" copy "$@"
