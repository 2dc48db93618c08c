# shellcheck shell=bash
# The cluster's membership. A member's name is its node's address.
# shellcheck disable=SC2154 # common.sh sets the options.

# resolve HOST...: prints the sorted IPv4 addresses, separated by spaces.
resolve() {
    local host
    for host; do
        if [[ $host =~ ^([0-9]+\.){3}[0-9]+$ ]]; then
            echo "$host"
        else
            getent ahostsv4 -- "$host" | awk 'NR == 1 { print $1 }' || fail "The etcd member '$host' has no IPv4 address."
        fi
    done | sed "s/^127\\..*/$VM_ADDRESS/" | sort -u | paste -s -d ' '
}

# members_of HOST: prints the addresses in the member list of a running etcd.
members_of() {
    local list hosts
    list=$(http GET "$1" "$peer_port" /members) || list=$(rpc "$1" cluster/member/list) || return 1
    mapfile -t hosts < <(fields peerURLs <<<"$list" | sed -E 's|.*://||; s|:[0-9]+$||')
    resolve "${hosts[@]}"
}

# Prints the addresses with which a version starts for the first time.
configured_members() {
    local list=${ETCD_MEMBERS:-} hosts
    if [[ -z $list && -f $VM_PATH/hosts ]]; then
        # Accepts byte order marks, UTF-16 and comments.
        list=$(tr -d '\000\357\273\277\376\377' <"$VM_PATH/hosts" | tr '\r' '\n' | sed 's/#.*//')
    fi
    read -ra hosts <<<"${list//[,[:space:]]/ }"
    if ((${#hosts[@]})); then
        resolve "${hosts[@]}"
    elif [[ -z ${VM_PREDECESSOR_ADDRESS:-} ]] || ! retry 10 members_of "$other_guest"; then
        fail "Set ETCD_MEMBERS to the addresses of all etcd members, such as '$VM_ADDRESS' for a single one."
    fi
}

# initial_cluster ADDRESSES: prints the value of --initial-cluster.
initial_cluster() { sed -E "s|[^ ]+|&=http://&:$peer_port|g; s| |,|g" <<<"$1"; }

# contains ADDRESSES ADDRESS
contains() { [[ " $1 " == *" $2 "* ]]; }

# cluster_id HOST: works without a quorum.
cluster_id() {
    printf 'GET /members HTTP/1.0\r\n\r\n' | exchange "$1" "$peer_port" | sed -En 's/^X-Etcd-Cluster-Id: (\w+).*/\1/Ip'
}
