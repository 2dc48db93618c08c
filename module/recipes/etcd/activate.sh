#!/bin/bash
# Starts etcd, and allows writes once it has a quorum.
. "${0%/*}/etcd.sh" activate "$@"
