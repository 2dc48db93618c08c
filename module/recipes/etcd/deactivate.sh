#!/bin/bash
# Allows restores into this version.
. "${0%/*}/etcd.sh" deactivate "$@"
