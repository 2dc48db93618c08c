#!/bin/bash
# Removes temporary files. After an abort, the target returns to its previous data.
. "${0%/*}/etcd.sh" cleanup "$@"
