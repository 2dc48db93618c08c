#!/bin/bash
# Refuses what cannot be copied, and describes the copy in its last line. Changes nothing.
cd "${0%/*}" && recipe=$PWD || exit
. "$recipe/lib/cutover.sh"
. "$recipe/lib/limits.sh"
. "$recipe/lib/bind.sh"
. "$recipe/lib/settings.sh"
. "$recipe/lib/users.sh"
. "$recipe/lib/differences.sh"

require_commands() {
    local name
    for name in "${@:2}"; do
        call "$1" COMMAND INFO "$name"
        [[ ${reply[0]} ]] || fail "The copy needs the command $name, which ${label[$1]} lacks or hides with rename-command."
    done
}

# Prints the names of a server's modules, except for built-in ones.
list_modules() {
    call "$1" INFO modules
    sed -nE '/^module:name=(lua|vectorset),/d; s/^module:name=([^,]*).*/\1/p' <<<"${reply[0]}"
}

check_modules() {
    local name needed available=
    needed=$(list_modules "$source")
    [[ $method == logical ]] || available=$(list_modules "$target")
    for name in $needed; do
        [[ $'\n'$available$'\n' == *$'\n'$name$'\n'* ]] ||
            fail "The data of the module '$name' cannot be copied to ${label[$target]}."
    done
}

check_persistence() {
    # Optimistic (500 MB per second), so that only hopeless attempts are refused.
    local save_ms=$((${info[$source.used_memory_dataset]} / 500000))
    read_setting "$target" min-replicas-to-write
    setting=$((setting % lock_offset))
    ((setting == 0)) || fail "With 'min-replicas-to-write $setting', ${label[$target]} would reject all writes."
    if ((${info[$target.aof_enabled]})); then
        require_commands "$target" SWAPDB
        return
    fi
    require_commands "$target" SAVE
    ((save_ms < VM_MAX_PAUSE_MS)) ||
        fail "With 'appendonly no', ${label[$target]} needs over $save_ms ms to save the data. Turn it on, or increase -MaxPause."
    notes+=" With 'appendonly no', the pause includes a SAVE."
}

# Another user can neither use the older version's supervisor, nor give the socket the same owner.
check_owner() {
    [[ -d ${state[other]} && ! -O ${state[other]} ]] || return 0
    local remedy
    remedy="Build the release with -User $(stat -c %U "${state[other]}"), as ${label[other]} has."
    [[ ! $socket_file ]] || fail "The socket would belong to another user, which changes who can connect. $remedy"
    [[ -x ${state[other]} ]] || warn "With different users, a rollback has the limits of an earlier recipe. $remedy"
}

check_method() {
    require_commands "$source" CONFIG CLIENT ACL
    require_commands "$target" CONFIG ACL
    check_modules
    if [[ $method == replication ]]; then
        require_commands "$source" PSYNC REPLCONF
        require_commands "$target" REPLICAOF
        notes="Replicates to ${label[$target]}."
        return
    fi
    ((${series[$source]} >= 700 && ${series[$target]} >= 700)) ||
        fail "A logical copy from ${label[$source]} to ${label[$target]} needs Redis 7.0 or newer on both sides."
    require_commands "$source" BGREWRITEAOF
    require_commands "$target" FLUSHALL FUNCTION SCRIPT EVALSHA
    is_supervised "$target" || require_commands "$target" MULTI EXEC
    find_program cli >/dev/null || exit
    estimate_copy
    notes="Logical copy to ${label[$target]}: expect a longer pause,"
    notes+=" up to about $((copy_ms / 1000 + 1)) s if it cannot be incremental."
}

# Runs the checks of the opposite direction that do not depend on the data.
check_way_back() {
    local -A users=()
    local name source=own target=other
    choose_method
    check_method
    if ((${info[$target.aof_enabled]})); then require_commands "$target" SWAPDB; else require_commands "$target" SAVE; fi
    read_users own users
    for name in "${!declared_users[@]}"; do
        call other ACL GETUSER "$name"
        [[ ${reply[0]} ]] || check_rules "$name" "${users[$name]:-}"
    done
}

check_method
if [[ ${VM_SHADOW:-} ]]; then
    for server in "$source" "$target"; do require_commands "$server" SCAN EXISTS; done
    find_program cli >/dev/null
fi
check_limits
check_persistence
cli=$(find_program cli 2>/dev/null) || cli=
for server in "$source" "$target"; do read_commands "$server"; done
# The daemon shows a limited number of warnings, so the important ones come first.
if [[ $target == own ]]; then
    reason=$(check_way_back 2>&1) || warn "Going back with the data will be refused: $reason"
    check_owner
    if has_stock_bind; then warn "$stock_bind_warning"; fi
    may_lock || warn "The release has an activate hook of its own, so ${label[own]} accepts writes while it is not active."
fi
compare_bind
compare_users
compare_commands
compare_settings
((${info[$source.number_of_cached_scripts]:-0} == 0)) || notes+=" Clients must reload cached scripts."
echo "$notes"
