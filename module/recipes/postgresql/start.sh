#!/bin/bash
# Creates the data directory if there is none, and runs the server. Arguments are passed to postgres.
# shellcheck source=lib/options.sh
. "${0%/*}/lib/options.sh"
# shellcheck source=lib/storage.sh
. "$recipe/lib/storage.sh"
authentication=${POSTGRES_HOST_AUTH_METHOD:-scram-sha-256}

initialize() {
    local -a options
    [[ $password || $version_sockets || $authentication == trust ]] ||
        fail "The superuser needs a password. Set the secret POSTGRES_PASSWORD with Set-AppSetting."
    [[ $password != *[$'\r\n']* ]] || fail "POSTGRES_PASSWORD must not contain a line break."
    read -ra options <<<"${POSTGRES_INITDB_ARGS:-}"
    if [[ $password ]]; then options+=(--pwfile=/dev/stdin); fi

    # The rename keeps an interrupted initdb from leaving half a data directory.
    rm -rf "$data.new"
    "$bin/initdb" --pgdata="$data.new" --username="$superuser" --encoding=UTF8 --locale=C.UTF-8 --auth=reject \
        --no-instructions "${options[@]}" <<<"$password"
    assert_durable 'The WAL folder' "$data.new/pg_wal"
    if [[ ${VM_PREDECESSOR_VERSION:-} ]]; then
        # Versions may share an archive, so their WAL files need different names. Each second since 2025 skips 4 GB.
        "$bin/pg_resetwal" --next-wal-file="$(printf '00000001%08X00000001' $((($(date +%s) - 1735689600) & 0x7fffffff)))" \
            "$data.new"
        # The deactivate hook runs only once the server accepts connections.
        ln -sf "$recipe/inactive.conf" "$fence"
    fi
    mv --no-target-directory "$data.new" "$data"
    sync "${data%/*}"
}

# PostgreSQL rejects the byte order mark that Windows editors write.
without_bom() { LC_ALL=C sed '1s/^\xef\xbb\xbf//' "$1"; }

# Whether the release runs one of the recipe's scripts, in the hook that a variable names or from a script of its own.
uses() { [[ ${!2-$1} == *"$1"* ]] || grep -rqsIF --exclude-dir=recipe --exclude=release.json "$1" "$VM_PATH"; }

# The health hook would fail without naming the cause. After ALTER SYSTEM, only a running server can be repaired.
check_addresses() {
    local addresses loopback='^([ ,]|localhost|::1|127\.[0-9.]+)*$'
    [[ ! ${VM_LOOPBACK_CLIENTS:-} ]] || return 0
    addresses=$(configured listen_addresses)
    if [[ $addresses =~ $loopback ]] && uses recipe/health.sh VM_HEALTH_HOOK &&
        ! grep -qs ^listen_addresses "$data/postgresql.auto.conf"; then
        fail "listen_addresses is '$addresses', but no client reaches a guest's loopback." \
            "Use -LoopbackClients, or set it to '*' in the release's postgresql.conf and limit access in pg_hba.conf."
    fi
}

check_readable() {
    local name
    for name in postgresql.conf pg_hba.conf pg_ident.conf; do
        [[ ! -e $VM_PATH/$name || -r $VM_PATH/$name ]] ||
            fail "The release's user cannot read its $name. Run 'chmod 644' on that file, and make the release again."
    done
}

# Without a pg_hba.conf in the release, the recipe's rules admit every host.
check_access_file() {
    local named
    [[ ! -f $VM_PATH/pg_hba.conf && ${arguments[*]} != *hba[-_]file=* ]] || return 0
    [[ -z $host_sockets ]] || fail "The host's users reach the server's socket, so the release needs a pg_hba.conf."
    # The recipe's own initdb writes only rules that reject, so any other rule came with a copied data directory.
    if [[ ! ${POSTGRES_HOST_AUTH_METHOD:-} && " ${POSTGRES_INITDB_ARGS:-}" != *\ -@(A|-auth)* ]] &&
        awk '/^[ \t]*(host|include)/ && $NF != "reject" { found = 1 } END { exit !found }' "$data/pg_hba.conf"; then
        fail "The recipe would ignore the rules in $data/pg_hba.conf. Copy that file into the release's folder," \
            "or admit every host by setting POSTGRES_HOST_AUTH_METHOD."
    fi
    [[ -f $VM_PATH/postgresql.conf ]] || return 0
    named=$(configured hba_file)
    [[ $named -ef $data/pg_hba.conf ]] ||
        fail "hba_file is '$named', which the recipe would ignore. Copy that file into the release's folder as pg_hba.conf."
}

configuration() {
    echo "listen_addresses = '*'"
    echo "include_if_exists '$data/postgresql.conf'"
    cat "$recipe/defaults.conf"
    if (($(<"$data/PG_VERSION") >= 18)); then echo 'max_active_replication_origins = 32'; fi
    if [[ -f $VM_PATH/postgresql.conf ]]; then
        # Relative includes refer to the release's folder.
        without_bom "$VM_PATH/postgresql.conf" | LC_ALL=C sed -E "s|^(\s*include\w*\s*=?\s*')([^/])|\1$VM_PATH/\2|"
    fi
    if [[ -f $VM_PATH/pg_ident.conf ]]; then printf "\nident_file = '%s'\n" "$VM_PATH/pg_ident.conf"; fi
    # Without the activate hook, nothing would lift the fence.
    if uses recipe/activate.sh VM_ACTIVATE_HOOK; then printf "\ninclude_if_exists '%s'\n" "$fence"; fi
}

# Without loopbackClients, the host's clients appear as 169.254.77.1. Rules for that address therefore get a copy for loopback.
# The copy of the recipe's own rule, which comes first, stays behind the release's rules for loopback.
admit_loopback() {
    if [[ $host_sockets || ! ${VM_LOOPBACK_CLIENTS:-} ]]; then exec cat; fi
    awk '
        { copy = $0; sub(/#.*/, "", copy); is_host = copy ~ /^[ \t]*host/ && !is_continued; is_continued = /\\\r?$/ }
        is_host && copy !~ /[ \t](127\.|::1|localhost)/ && own { print own; own = "" }
        { print }
        is_host && !is_continued && sub(/[ \t]169\.254\.(77\.[01]|0\.0)(\/[0-9]+|[ \t]+255[0-9.]+)/, " 127.0.0.0/30", copy) {
            if (NR == 1) own = copy; else print copy
        }
        END { print own }'
}

access_rules() {
    if [[ -z $host_sockets ]]; then
        ! grep -qF " $sockets " /proc/self/mountinfo ||
            fail "The socket in $sockets trusts every client. Grant one in another folder, and name it in POSTGRES_HOST_SOCKETS."
        # Only the release's user, in this guest, can open the socket.
        echo 'local all all trust'
    fi
    if [[ -f $VM_PATH/pg_hba.conf ]]; then
        {
            # The other version on this node.
            [[ $version_sockets ]] || echo "host all \"$superuser\" 169.254.77.0/30 $authentication"
            without_bom "$VM_PATH/pg_hba.conf"
        } | admit_loopback
    else
        echo "host all,replication all all $authentication"
    fi
}

# A shadow cannot write to the host's folders, and so has only its own socket.
find_socket_folders() {
    local folder
    local -a others
    IFS=, read -ra others <<<"$host_sockets"
    if [[ $version_sockets && -w $version_sockets ]]; then
        others+=("$version_sockets/$VM_VERSION")
        mkdir -p "${others[-1]}"
    fi
    socket_folders=("$sockets")
    for folder in "${others[@]}"; do
        if [[ -w $folder ]]; then socket_folders+=("$folder"); fi
    done
}

check_readable
assert_durable PGDATA "$data"
[[ -f $data/PG_VERSION ]] || initialize
mkdir -p "$sockets"
find_socket_folders
# The name tells the check that the local rules are the release's.
rules=$sockets/${host_sockets:+host_}pg_hba.conf
configuration >"$sockets/postgresql.conf"
access_rules >"$rules"
arguments=("$@")
check_storage
check_addresses
check_access_file

# After a crash these files name a process of the previous guest, whose id may be in use again.
rm -f "$data/postmaster.pid" "${socket_folders[@]/%//.s.PGSQL.$port.lock}"
unset POSTGRES_PASSWORD POSTGRES_PREVIOUS_PASSWORD PGBOUNCER_PASSWORD
exec_confined "$bin/postgres" -D "$data" -p "$port" -k "$(IFS=, && echo "${socket_folders[*]}")" \
    --config-file="$sockets/postgresql.conf" --data-directory="$data" --hba-file="$rules" "$@"
