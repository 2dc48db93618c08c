#!/bin/bash
# Starts etcd, and allows writes once it has a quorum.
# shellcheck source=etcd.sh
. "${0%/*}/etcd.sh" activate "$@"
