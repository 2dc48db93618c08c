#!/bin/bash
# The health hook. It needs no quorum: an interrupted restore can leave none, and the next cutover must be able to repair that.
# The activate hook keeps clients away from a member without a quorum.
# shellcheck source=lib/common.sh
. "${0%/*}/lib/common.sh"
# shellcheck source=lib/members.sh
. "${0%/*}/lib/members.sh"

is_running 127.0.0.1 || fail "etcd does not respond on its peer port $peer_port."
# rejoin.sh must recognize the cluster that members form when they start without data.
if [[ ! -L $state/bootstrap-cluster && ! -L $state/restored ]]; then
    ln -s "$(cluster_id 127.0.0.1)" "$state/bootstrap-cluster"
fi
