#!/bin/bash
# Supervises etcd. Arguments are passed to it.
. "${0%/*}/etcd.sh" start "$@"
