#!/bin/bash
# Refuses a cutover that would lose something.
# shellcheck source=etcd.sh
. "${0%/*}/etcd.sh" check "$@"
