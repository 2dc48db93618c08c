# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# Replicas, Cluster nodes, and several of those on one host. Part of host.sh.

# All nodes share one release, and a node cannot have its own value of these. See SettingsCopy.cs.
fixed_settings='^(layout|.*-cpulist|append(dir|file)name|cluster-(enabled|config-file|port|databases)|databases|dbfilename'
fixed_settings+='|enable-.*|io-threads.*|rdbchecksum|tcp-backlog|tls-.*|protected-mode)$'
shared=

# suffix SEPARATOR: tells a further server's files and variables from those of the first.
suffix() { ((index == 0)) || echo "$1$index"; }

# add_variables NAME VALUE...
add_variables() { while (($#)); do variables+=("$1$(suffix _)" "$2") && shift 2; done; }

# for_each_server FUNCTION: calls it with each server's variables under the names of the first one's.
for_each_server() {
    local variable next
    while :; do
        "$1"
        index=$((index + 1)) next=ORIGIN_PORT_$index directives=() stated=()
        [[ ${!next:-} || -e ${VM_PATH:-/nonexistent}/redis.$index.conf ]] || return 0
        for variable in ${!ORIGIN_@} ${!EXPORT_@}; do
            next=${variable}_$index
            [[ $variable == *_+([0-9]) ]] || printf -v "$variable" %s "${!next:-}"
        done
    done
}

finish_plan() {
    unit=${units[0]:-} plan[variables]=$(json_object "${variables[@]}")
    ((${#units[@]} < 2)) || plan[furtherUnits]=$(json_list "${units[@]:1}")
    ((${#state[@]} == 0)) || plan[state]=$(json_list "${state[@]}")
    print_plan
}

print_role() { if [[ $(info role) == master ]]; then echo primary; else echo replica; fi; }

# Prints the id, address, port, bus port and flags of each Cluster node.
list_nodes() { ask CLUSTER NODES | sed -nE 's/^(\S+) ([^ @]*):([0-9]+)@([0-9]+)\S* (\S+).*/\1 [\2] \3 \4 \5/p' | sort -k 3n; }

bus_port() { list_nodes | awk '/myself/ { print $4 }'; }

# Prints the server's port, and those of the other nodes of its cluster on this host.
list_local_ports() {
    is_cluster || { echo "$port" && return; }
    list_nodes | awk '{ ports[$2] = ports[$2] " " $3 } /myself/ { own = $2 } END { print ports[own] }'
}

# check_sibling DESCRIPTION: the servers of a guest have one user, one program and one set of secrets.
check_sibling() {
    [[ $1 == "${first_sibling:=$1}" ]] ||
        fail "The servers of one host need the same program, account, passwords and ACL users. That on port $port differs."
    ((index == 0)) || [[ ! $socket ]] || fail "Only the first server of a host can have a Unix socket, not that on port $port."
    ! is_cluster || [[ $(value cluster-config-file) != */* ]] || fail "The server's cluster-config-file must be in $data."
}

# compare_with_primary BIND RENAMED_COMMANDS: the node keeps those of its settings that differ from the shared release.
compare_with_primary() {
    local name text carried='' names=()
    live[layout]="$program $version, $account, $data, ${ports[*]}, bind $1, ${#siblings[@]} per host${2:+, ${2//$'\n'/, }}"
    for name in $(list_settings | sed -E '/(pass|auth|secret)$/d') protected-mode; do
        text="$index $name ${live[$name]}"
        shared+=$text$'\n'
        [[ ${IMPORT_PRIMARY:-} && $'\n'$IMPORT_PRIMARY$'\n' != *$'\n'"$text"$'\n'* ]] || continue
        [[ ! $name =~ $fixed_settings ]] || fail "All members need the same $name. This one has ${live[$name]}, and another has" \
            "$(sed -n "s/^$index $name //p" <<<"$IMPORT_PRIMARY")."
        carried+="$name ${live[$name]}"$'\n' names+=("$name")
    done
    unset 'live[layout]'
    [[ ! $carried ]] || changes+=("The server on port $port keeps its own ${names[*]}, also in later versions.")
    add_variables ORIGIN_CARRIED "$carried"
}

# Tells the module which servers belong together. See "Host scripts" in docs/internals/recipes.md.
plan_member() {
    local role system others nodes
    role=$(print_role) system=$(info master_replid) others=$(info connected_slaves)
    if is_cluster; then
        nodes=$(list_nodes)
        [[ ! $nodes =~ fail|noaddr|handshake ]] || fail "A node of the cluster is down. Start it, or run CLUSTER FORGET."
        role=peer system=$(cut -d ' ' -f 1 <<<"$nodes" | sort | sha256sum)
        others=$(($(cut -d ' ' -f 2 <<<"$nodes" | sort -u | wc -l) - 1))
    elif [[ $role == replica ]]; then
        [[ $(info master_link_status) == up ]] || fail "The replica is not in sync with its primary."
        ((others == 0)) || fail "Replicas of a replica are not supported. Let them follow the primary."
    elif [[ $sentinel_pid ]]; then
        role=peer
    elif ((others > ${IMPORT_REPLICAS:-0})); then
        warnings+=("Replicas reconnect after a handover, but a switch refuses those that are not imported with their primary.")
    fi
    [[ $role != peer ]] || ((${IMPORT_REPLICAS:-others} >= others)) ||
        fail "The servers run on $((others + 1)) hosts. Import all of them in one command."
    variables+=(IMPORT_ROLE "$role" IMPORT_SYSTEM "$system" IMPORT_SHARED "$shared")
}

# write_state NAME TEXT
write_state() { "${as_user[@]}" sh -ec 'cat >"$0"; sync "$0" "${0%/*}"' "$data/$1" <<<"$2"; }

import_member() {
    [[ ! ${ORIGIN_CARRIED:-} ]] || write_state carried-settings "$ORIGIN_CARRIED"
    is_cluster || [[ $(print_role) == primary ]] || write_state replication-role "$(value replicaof)"
}

# The guest has stopped, so its role can no longer change.
export_role() {
    local role text
    [[ -e $data/replication-role ]] || return 0
    role=$(read_file "$data/replication-role") && role=${role//\"/}
    [[ $role =~ ^[[:alnum:].:_-]+\ [[:alnum:]]+$ ]] || fail "$data/replication-role is damaged."
    text=$(read_file "$config" | sed -E '/^\s*(replicaof|slaveof)\s/Id')
    replace_file "$config" "$text"$'\n'"replicaof $role"
}
