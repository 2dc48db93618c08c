#!/bin/bash
# Removes temporary files. After an abort, the target returns to its previous data.
# shellcheck source=etcd.sh
. "${0%/*}/etcd.sh" cleanup "$@"
