#!/bin/bash
# Prints a checksum of the sample data at one member: keys, values, revisions and leases. Also takes a lock there.
# usage: digest.sh ADDRESS [ETCDCTL_FLAG...]
set -euo pipefail
etcdctl=(/usr/bin/etcdctl --endpoints "$1:2379" --dial-timeout 60s --command-timeout 60s "${@:2}")
timeout 60 "${etcdctl[@]}" lock digest-lock true
"${etcdctl[@]}" get --prefix sample/ --write-out json | sed -E 's/^\{"header":\{[^}]*\}//' | sha256sum
