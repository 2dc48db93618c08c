# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# Finds a server of the host, and prepares its import. Part of host.sh.

# Prints the unit whose main process has this id.
unit_of() {
    local name
    name=$(sed -nE 's,^0::/system\.slice/(.*/)?([^/]+\.service)$,\2,p' "/proc/$1/cgroup")
    [[ ! $name || $(systemctl show --property MainPID --value -- "$name") != "$1" ]] || echo "$name"
}

config_of() { systemctl show --property ExecStart -- "$1" | grep -oE '/[^ ]+\.conf'; }

# Sets $pid and $unit, and what else the process tells.
find_process() {
    if [[ ${VM_UNIT:-} ]]; then
        has_systemd || fail "The host has no systemd. Name the server with -Port."
        pid=$(systemctl show --property MainPID --value -- "$VM_UNIT")
        ((pid)) || fail "$VM_UNIT is not running."
    else
        pid=$(find_pid "$VM_PORT")
        [[ $pid ]] || fail "No redis-server or valkey-server listens on port $VM_PORT. $name_the_server"
    fi
    [[ $(<"/proc/$pid/comm") =~ ^(redis|valkey)-server$ ]] ||
        fail "The unit runs $(<"/proc/$pid/comm"), not redis-server or valkey-server. $name_the_server"
    program=$(readlink "/proc/$pid/exe") && program=${program%/*}/$(<"/proc/$pid/comm")
    data=$(readlink "/proc/$pid/cwd")
    if has_systemd; then
        unit=$(unit_of "$pid")
        [[ ! ${VM_UNIT:-} ]] || unit=$(systemctl show --property Id --value -- "$VM_UNIT")
    fi
    account=$(stat -c %U:%G "/proc/$pid")
    use_account "$account"
    [[ $group != "$(id -gn -- "$owner")" ]] || account=$owner
}

# Sets $listeners to those of the process $pid, and $address to where it answers.
find_listeners() {
    local wide
    listeners=$(ss -Hltnp | awk -v pid="pid=$pid," 'index($0, pid) { print $4 }')
    [[ $listeners ]] || fail "The server has no TCP port, which the recipe needs."
    find_addresses "${listeners##*:}"
    wide=$(grep -vE '^(127\.0\.0\.1|0\.0\.0\.0|\*|\[::1?\]):' <<<"$listeners") || true
    [[ ! $wide || (${served[*]} && ! ${unserved[*]} && $wide != *\[*) ]] ||
        fail "The server listens on ${wide%%$'\n'*}, but a guest serves either 127.0.0.1 or every address of its node." \
            "Restrict the port in the host's firewall, and then run CONFIG SET bind '* -::*'."
    [[ ! $wide || $listeners == *127.0.0.1:* ]] || address=${served[0]}
    binds_each_address=${wide:+yes}
}

# Sets $port to the one without TLS, or else to the lowest.
find_port() {
    local ports
    find_listeners
    ports=$(awk -F : '{ print $NF }' <<<"$listeners" | sort -nu)
    for port in $ports; do
        [[ ! $(client -h "$address" -p "$port" PING 2>&1) =~ ^[A-Z]{3} ]] || return 0
    done
    port=${ports%%$'\n'*}
}

# Names what a guest does differently, or refuses it.
check_guest() {
    (($(value maxclients) <= 65504)) || warnings+=("A guest has 65536 open files, which limits maxclients to 65504.")
    [[ ! $socket ]] || check_socket_folder "${socket%/*}" "$(value unixsocketperm)"
    check_disk "$data"
    [[ $data != /var/lib/redis?(/*) || ! -e /var/lib/dpkg/info/redis-tools.postrm ]] ||
        warnings+=("Purging the package redis-tools, also by 'apt autoremove --purge', deletes $data and the user redis.")
}

# The server names its configuration only to a client that has the password and the certificate from it.
find_password() {
    local file files=(/etc/{redis,valkey}/*.conf /etc/{redis,valkey}.conf)
    password=${REDIS_PASSWORD:-}
    [[ $(ask PING 2>&1) != *PONG ]] || return 0
    [[ ! $unit ]] || mapfile -t files < <(config_of "$unit")
    for file in "${files[@]}"; do
        [[ -f $file ]] || continue
        directives=() stated=()
        read_config "$file"
        [[ $unit || $(stated_port) == "$port" ]] || continue
        use_tls
        file=$(unquote "${stated[aclfile]:-}")
        password=$({ list_directives user && read_file "${file:-/dev/null}"; } |
            sed -nE "s/^user ${REDIS_USER:-default} (.* )?>([^ ]+).*/\2/p")
        password=${REDIS_PASSWORD:-${password:-$(unquote "${stated[requirepass]:-}")}}
        [[ $(ask PING 2>&1) != PONG ]] || break
    done
    directives=() stated=()
}

check_folder() {
    local name process
    for name in "${recipe_files[@]}"; do
        [[ ! -e $data/$name || $data/$name == "$(value aclfile)" ]] ||
            fail "The recipe needs the name $data/$name for itself. Move that file away."
    done
    for process in /proc/[0-9]*; do
        [[ $process/cwd -ef $data && $(cat "$process/comm" 2>/dev/null) =~ ^(redis|valkey)-server$ ]] || continue
        [[ $process != "/proc/${sentinel_pid:-}" ]] || continue
        [[ $process == "/proc/$pid" || $(cut -d ' ' -f 4 "$process/stat") == "$pid" ]] ||
            fail "Another server, process ${process##*/}, also uses $data. Give each one a 'dir' of its own."
    done
    [[ $data =~ ^/[^/]+/. || $data == /data ]] || fail "The server's 'dir' is $data, but it needs a folder of its own."
    "${as_user[@]}" test -w "$data" || fail "The server cannot save its keys, because $owner cannot write to $data."
    [[ $(info rdb_last_bgsave_status) == ok ]] || fail "The server's last snapshot failed. Fix that first, and run BGSAVE."
}

fingerprint() { { echo "$users" && for name in $(list_settings) bind replicaof; do echo "${live[$name]}"; done; } | sha256sum; }

locate_server() {
    directives=() stated=() tls=()
    find_process
    find_port
    find_password
    read_server
}

discover() {
    local siblings options files=() folders=() ports=() settings=(REDIS_BIND exact) secrets=()
    locate_server
    read -r -a siblings <<<"$(list_local_ports)"
    for index in "${!siblings[@]}"; do
        [[ ${siblings[index]} == "$port" ]] || VM_UNIT='' VM_PORT=${siblings[index]} locate_server
        ((${#siblings[@]} == 1)) || [[ $unit ]] || fail "Each of several servers on a host needs a systemd unit."
        discover_server
    done
    options="-Recipe redis -User $account -Port $(IFS=, && echo "${ports[*]}")${IMPORT_REPLICAS:+ -Clustered}"
    ((index == 0)) || options+=" -State $(IFS=, && echo "${state[*]}")"
    changes+=("Later releases need $options.")
    files[1]="# The settings of the imported server. For a later version, copy the .conf files of this folder and use
# New-AppRelease $options
${files[1]}"
    plan_member
    plan[files]=$(json_object "${files[@]}") plan[folders]="[$(IFS=, && echo "${folders[*]}")]"
    plan[version]=$(json "$version") plan[user]=$(json "$account") plan[ports]=$(json_list "${ports[@]}")
    plan[environment]=$(json_object REDIS_BIN "${program%/*}") plan[stopTimeoutSeconds]=3600
    plan[settings]=$(json_object "${settings[@]}") plan[secrets]=$(json_object "${secrets[@]}")
    finish_plan
}

discover_server() {
    local bind text private hash
    local secret_line='^(\S*(pass|auth|secret)|rename-command\s+\S+)\s+["'\'']?[^"'\'']'
    config=$(info config_file)
    [[ $config ]] || fail "The server was started without a configuration file, so it could not be started again."
    read_config "$config"
    read_server
    socket=$(value unixsocket)
    require_plain "$data" "$program" ${socket:+"$socket"}
    [[ ! $socket ]] || socket=$(realpath -m "${socket%/*}")/${socket##*/}
    find_sentinel
    check_folder
    check_guest
    find_changes bind protected-mode

    bind=$(value bind)
    if [[ $binds_each_address ]]; then
        changes+=("'bind $bind' names every address of the host, and becomes 'bind *', which also opens those added later.")
        bind='*'
    fi
    [[ " $bind " =~ \ -?(127\.0\.0\.1|0\.0\.0\.0|\*|localhost)\  ]] || fail "The server needs IPv4, but has 'bind $bind'."
    if [[ $(value protected-mode) == yes && $(grep '^user default ' <<<"$users") == *' nopass '* ]]; then
        [[ $bind != *[*]* && $bind != *0.0.0.0* ]] || bind='127.0.0.1 -::1'
        changes+=("'bind $bind' takes the place of protected mode, which would keep a newer version from copying the data.")
    fi
    [[ ! $password || ${REDIS_USER:-default} != default || $(grep '^user default ' <<<"$users") != *' nopass '* ]] ||
        fail "REDIS_PASSWORD is set, but the server has no password. Remove that setting."

    text=$(print_config)
    private=$(sed -nE "/$secret_line/p" <<<"$text" && echo "$users")
    # The recipe declares this user itself, so that REDIS_PASSWORD can change it.
    hash=$(printf %s "$password" | sha256sum) && hash=${password:+#${hash%% *}}
    [[ ${REDIS_USER:-default} != default ]] ||
        private=$(sed -E "/^user default on( sanitize-payload)? ${hash:-nopass}( sanitize-payload)? ~\* &\*( alldbs)? \+@all$/d" \
            <<<"$private")
    if ((index == 0)); then
        [[ ! $password ]] || secrets+=(REDIS_PASSWORD "$password")
        [[ ! $private${REDIS_SECRET_CONFIG:-} ]] || secrets+=(REDIS_SECRET_CONFIG "${private:-# no secret directives}")
        [[ ! $socket${REDIS_SOCKET:-} ]] || settings+=(REDIS_SOCKET "$socket")
    fi
    check_sibling "$account $program $password $private"
    ports+=("tcp/$port")
    [[ $(value tls-port) =~ ^(0|$port)?$ ]] || ports+=("tcp/$(value tls-port)")
    ! is_cluster || ports+=("tcp/$(bus_port)")
    files+=("redis$(suffix .).conf" "port $(value port)
bind $bind
protected-mode $(value protected-mode)
$(sed -E "/$secret_line/d" <<<"$text")
")

    changes+=("The server keeps its data in $data, with 'appendonly $(value appendonly)', 'appendfsync $(value appendfsync)' and \
'save ${live[save]}'. The recipe adds a few files there, and only $owner can read new ones.")
    changes+=("The release's redis.conf replaces $config, so CONFIG REWRITE stops working. The log moves to Get-VmLog.")
    [[ ! $password$private ]] || changes+=("Passwords and ACL users are stored as secrets of the application on this node.")
    [[ $unit ]] || changes+=("A line in $config keeps the host's server from starting until the export.")
    if is_volatile; then
        changes+=("The server has no persistence, so each stop saves a snapshot for the next start.")
        [[ ! -e $data/$(value dbfilename) ]] ||
            warnings+=("$data/$(value dbfilename) exists, so a snapshot stays there, and its keys return after a crash.")
    fi
    [[ ! $unit || $(systemctl show --property TimeoutStopUSec --value -- "$unit") == infinity ]] ||
        warnings+=("systemd kills the server if saving takes longer than the TimeoutStopSec of $unit.")

    plan_service
    # After a failed import, the host's server must not find the snapshot at its next start either.
    ! is_volatile || plan[ready]=$(json_list sh -c "$ready_script" ready "$port" "${as_user[@]}" sh -c "$discard_script" discard \
        "$data" "$(value dbfilename)")
    folders+=("{\"kind\":\"State\",\"hostPath\":\"$data\",\"guestPath\":\"$data\"}") state+=("$data")
    [[ ! $socket ]] || folders+=("{\"kind\":\"Socket\",\"hostPath\":\"$socket\"}")
    add_variables ORIGIN_ACCOUNT "$account" ORIGIN_PROGRAM "$program" ORIGIN_CONFIG "$config" ORIGIN_UNIT "$unit" \
        ORIGIN_DATA "$data" ORIGIN_PORT "$port" ORIGIN_SOCKET "$socket" ORIGIN_ACL "$(value aclfile)" ORIGIN_ADDRESS "$address" \
        ORIGIN_GUARDED "$([[ $unit ]] || echo yes)" ORIGIN_VOLATILE "$(! is_volatile || echo yes)" ORIGIN_HASH "$(fingerprint)" \
        ORIGIN_PLACE "$(print_place)"
    plan_sentinel
    compare_with_primary "$bind" "$(sed -nE "/$secret_line/d; /^rename-command /p" <<<"$text")"
}

prepare() {
    use_origin
    address=$ORIGIN_ADDRESS
    read_config "$config"
    use_tls
    [[ ! $ORIGIN_VOLATILE ]] || ask CONFIG SET save '' >/dev/null
    # A server refuses to stop while it writes its first append-only file.
    while read_server && [[ $(info aof_rewrite_in_progress)$(info aof_rewrite_scheduled) != 00 ]]; do sleep 0.2; done
    [[ $(fingerprint) == "$ORIGIN_HASH" ]] || fail "The server's settings, users or role have just changed. Import it again."
    # If the import fails, the host's server starts from its files.
    save_changes bind protected-mode
    set_guard on
    # With this file, start.sh takes the data for the version's own, and does not spend the pause on checksums.
    "${as_user[@]}" sh -ec 'cd "$0"; mkdir -p control; printf %s "$3" >control/handed-over
        rm -f transient-snapshot; [ -z "$1" ] || [ -e "$2" ] || : >transient-snapshot' "$data" "$ORIGIN_VOLATILE" \
        "$(value dbfilename)" "$config"
    import_member
    import_sentinel
    # Any save point makes both SIGTERM and SHUTDOWN save. This one is never due.
    [[ ! $ORIGIN_VOLATILE ]] || ask CONFIG SET save '2147483647 2147483647' >/dev/null
}

revert() {
    use_origin
    address=$ORIGIN_ADDRESS
    set_guard off
    remove_recipe_files
    [[ ! $ORIGIN_GUARDED ]] || make_runtime_folder
    if [[ $ORIGIN_VOLATILE ]]; then
        # A stopped server needs the snapshot, which the plan's ready command deletes.
        [[ $(find_pid "$port") ]] || return 0
        read_config "$config"
        use_tls
        ask CONFIG SET save '' >/dev/null
    fi
    "${as_user[@]}" rm -f "$data/transient-snapshot"
}
