# shellcheck shell=bash disable=SC2034,SC2154
# Hands over the Sentinel that runs beside a server, with its id, epochs and known peers. Part of host.sh.

name_the_server='Name the server; its Sentinel is imported with it.'
host_lines='^\s*(dir|logfile|pidfile|unixsocket|daemonize|supervised)\s'

# Sets $sentinel_pid, $sentinel_unit and $sentinel_config, if a unit of this host monitors the server.
find_sentinel() {
    local process candidate file monitored primary
    sentinel_pid=
    [[ $(ask PUBSUB CHANNELS __sentinel__:hello 2>&1) == __sentinel__* ]] || return 0
    primary=$(info master_port)
    for process in /proc/[0-9]*; do
        [[ $(cat "$process/comm" 2>/dev/null) =~ ^(redis|valkey)- && $process/ns/net -ef /proc/self/ns/net ]] || continue
        grep -qsa sentinel "$process/cmdline" || continue
        if ! { [[ $unit ]] && candidate=$(unit_of "${process##*/}") && [[ $candidate ]] && file=$(config_of "$candidate"); }; then
            fail "The server and its Sentinel each need a systemd unit that names their .conf file."
        fi
        monitored=$(read_file "$file" | awk 'tolower($1 " " $2) == "sentinel monitor" { printf "%s ", $5 }')
        [[ " $monitored" =~ \ (${primary:-$port}|$(value tls-port))\  ]] || continue
        [[ $monitored != *\ ?* ]] || fail "$candidate monitors several primaries. Give this one Sentinels of its own."
        [[ ! $sentinel_pid ]] || fail "Both $sentinel_unit and $candidate monitor the server. A node can have one Sentinel."
        [[ $(stat -c %U "$process") == "$owner" ]] || fail "$candidate must run as $owner, like the server."
        sentinel_pid=${process##*/} sentinel_unit=$candidate sentinel_config=$file
    done
    [[ $sentinel_pid ]] || warnings+=("Sentinel runs on other hosts, and fails over if a pause exceeds its down-after time.")
}

plan_sentinel() {
    local pid=$sentinel_pid address listeners binds_each_address
    [[ $pid ]] || return 0
    find_listeners
    mapfile -t -O "${#ports[@]}" ports < <(awk -F : '{ print "tcp/" $NF }' <<<"$listeners" | sort -u)
    units+=("$sentinel_unit")
    changes+=("Sentinel runs in the guest, and keeps its state in $data. Change it with SENTINEL SET.")
    [[ ! $(read_file "$sentinel_config" | sed -nE '/^(unixsocket|sentinel \S+-script) /p') ]] ||
        warnings+=("Sentinel loses its Unix socket, and its scripts run in the guest, where they cannot change the host.")
    add_variables ORIGIN_SENTINEL_UNIT "$sentinel_unit" ORIGIN_SENTINEL_CONFIG "$sentinel_config" \
        ORIGIN_SENTINEL_WIDE "$binds_each_address"
}

import_sentinel() {
    local text
    [[ ${ORIGIN_SENTINEL_CONFIG:-} ]] || return 0
    text=$(read_file "$ORIGIN_SENTINEL_CONFIG" | sed -E "/$host_lines/Id; ${ORIGIN_SENTINEL_WIDE:+s/^\s*bind\s.*/bind */I}")
    write_state sentinel-state.conf "$text"
}

# Sets $sentinel_unit and $sentinel_config to where an export puts the guest's Sentinel.
find_guest_sentinel() {
    sentinel_unit=
    [[ -e $data/sentinel-state.conf ]] || return 0
    has_systemd || fail "The export of Sentinel needs systemd."
    sentinel_unit=$name-sentinel.service sentinel_config=${config%/*}/sentinel.conf
    is_origin || return 0
    sentinel_unit=$ORIGIN_SENTINEL_UNIT sentinel_config=$ORIGIN_SENTINEL_CONFIG
    [[ -e $sentinel_config ]] || fail "$sentinel_config is gone. Install Sentinel's package again."
}

export_sentinel() {
    local text
    find_guest_sentinel
    [[ $sentinel_unit ]] || return 0
    text=$(read_file "$data/sentinel-state.conf" | sed -E "/$host_lines/Id")
    if is_origin; then
        text=$(read_file "$sentinel_config" | sed -nE "/$host_lines|^\s*(#|bind\s)/Ip" && sed -E '/^(#|bind )/d' <<<"$text")
    else
        "${as_user[@]}" touch "$sentinel_config"
    fi
    replace_file "$sentinel_config" "$text"
}
