#!/bin/bash
# The activate and rejoin hook: protects the data from restores, and admits clients once this member has a quorum.
# shellcheck source=lib/common.sh
. "${0%/*}/lib/common.sh"
# shellcheck source=lib/control.sh
. "${0%/*}/lib/control.sh"

retry 30 is_running 127.0.0.1 || fail "etcd does not respond on its peer port $peer_port."
if is_supervised "$state"; then request "$state" activate; fi
if barrier 127.0.0.1; then exit; fi
if [[ ! ${VM_SHADOW:-} ]] && is_supervised "$state"; then "$recipe/rejoin.sh"; fi
retry 10 barrier 127.0.0.1 || fail "The etcd member $own_address has no quorum. Start a majority of the members."
