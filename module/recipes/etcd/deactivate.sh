#!/bin/bash
# Allows restores into this version.
# shellcheck source=etcd.sh
. "${0%/*}/etcd.sh" deactivate "$@"
