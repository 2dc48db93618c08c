# shellcheck shell=bash disable=SC2154
# Takes the keys of a server without persistence through a stop or a copy, in a snapshot that is deleted when the server gets
# clients. Otherwise those keys would return after a crash. A snapshot that the operator made is never deleted. Needs client.sh.

transient=$data/transient-snapshot

# is_volatile SERVER
is_volatile() {
    try "$1" CONFIG GET appendonly && [[ ${reply[1]} == no ]] && try "$1" CONFIG GET save && [[ ! ${reply[1]} ]]
}

# Fails if the configuration forbids saving at a stop, or if the server is older than Redis 7.0.
make_stop_save() {
    try own CONFIG GET shutdown-on-sigterm && [[ ${reply[1]:-nosave} != *nosave* ]] || return 1
    read_setting own save
    [[ $setting ]] || try own CONFIG SET shutdown-on-sigterm save
}

discard_transient_snapshot() {
    [[ -e $transient ]] || return 0
    # Otherwise the next start would take a missing snapshot as a reason to load an outdated append-only file.
    unquote "${configured[appendonly]:-yes}"
    if [[ ${unquoted,,} == no ]] && is_volatile own && read_setting own shutdown-on-sigterm && [[ $setting == save ]]; then
        read_setting own dbfilename
        rm -f "$data/$setting"
    fi
    rm "$transient"
    sync "$data"
}
