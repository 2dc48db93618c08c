#!/bin/bash
# Refuses a cutover that would lose something.
. "${0%/*}/etcd.sh" check "$@"
