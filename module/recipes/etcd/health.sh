#!/bin/bash
# Succeeds when etcd responds, or waits for its activation.
# shellcheck source=etcd.sh
. "${0%/*}/etcd.sh" health "$@"
