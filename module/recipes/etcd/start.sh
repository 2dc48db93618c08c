#!/bin/bash
# Supervises etcd. Arguments are passed to it.
# shellcheck source=etcd.sh
. "${0%/*}/etcd.sh" start "$@"
