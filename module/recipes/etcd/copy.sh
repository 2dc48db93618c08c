#!/bin/bash
# Restores a snapshot of the source in the target.
. "${0%/*}/etcd.sh" copy "$@"
