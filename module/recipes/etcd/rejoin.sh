#!/bin/bash
# Joins the cluster that the other members restored while this one was excluded. Does nothing if there is no such cluster.
# shellcheck source=lib/common.sh
. "${0%/*}/lib/common.sh"
# shellcheck source=lib/control.sh
. "${0%/*}/lib/control.sh"
# shellcheck source=lib/members.sh
. "${0%/*}/lib/members.sh"

# Prints a member that has a quorum in another cluster.
find_peer() {
    local own address id
    own=$(cluster_id 127.0.0.1) || fail "etcd does not respond on its peer port $peer_port."
    for address in $VM_MEMBERS; do
        if id=$(cluster_id "$address") && [[ $id != "$own" ]] && barrier "$address"; then
            [[ $id != "$(readlink "$state/bootstrap-cluster")" ]] ||
                fail "The member $address is in a cluster that never got the data of $VM_ADDRESS. Refusing to join it."
            echo "$address"
            return
        fi
    done
}

peer=$(find_peer)
[[ $peer ]] || exit 0
url=http://$VM_ADDRESS:$peer_port
entry=$(rpc "$peer" cluster/member/list | tr '{' '\n' | awk -v url="\"$url\"" 'index($0, url)') ||
    fail "Cannot list the members at $peer."

# A member has client URLs once it has run. Raft does not allow it to return without its log, so it needs a new identity.
if [[ $entry == *clientURLs* ]]; then
    ctl "$peer" member remove "$(printf %x "$(fields ID <<<"$entry")")"
    entry=
fi
[[ $entry ]] || ctl "$peer" member add "$VM_ADDRESS" --peer-urls "$url"
members=$(members_of "$peer") || fail "Cannot list the members at $peer."
request "$state" join "$members"
