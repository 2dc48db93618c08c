#!/bin/bash
# Succeeds when etcd responds, or waits for its activation.
. "${0%/*}/etcd.sh" health "$@"
