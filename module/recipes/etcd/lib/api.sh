# shellcheck shell=bash
# Requests to etcd. Most use its JSON gateway: etcdctl is slow to start, and logs in again for each command.
# shellcheck disable=SC2154 # common.sh sets the options.

login_error='user name is empty'

# exchange HOST PORT [SECONDS]: sends the input and prints the response, until the server closes the connection.
# The peer port can take five seconds to close, so its response, a JSON array on one line, also ends the exchange.
exchange() {
    # shellcheck disable=SC2016 # The inner shell expands its arguments.
    timeout "${3:-3}" bash -c 'exec 3<>"/dev/tcp/$0/$1" || exit; cat <&0 >&3 & exec sed "/^\[/q" <&3' "$1" "$2" 2>/dev/null
}

# http METHOD HOST PORT PATH [BODY]: prints the response body, and fails unless the status is 200.
http() {
    local body=${5:-} response
    response=$(printf '%s %s HTTP/1.0\r\nContent-Length: %d\r\n\r\n%s' "$1" "$4" "${#body}" "$body" | exchange "$2" "$3") ||
        return 1
    echo "${response#*$'\r\n\r\n'}"
    [[ $response == HTTP/1.?\ 200* ]]
}

# rpc HOST METHOD [JSON]
rpc() { http POST "$1" "$client_port" "/v3beta/$2" "${3:-"{}"}"; }

# fields NAME: prints each value of a string or number field in the JSON input; for an array, its first element.
fields() { tr '{},' '\n' | sed -En "s/^ *\"$1\":\\[?\"?([^]\"]+).*/\\1/p"; }

# status_field HOST NAME: fails if the field is missing.
status_field() { rpc "$1" maintenance/status | fields "$2" | awk '1; END { exit !NR }'; }

# Succeeds once the member has a quorum and has applied all earlier proposals. Listing alarms goes through the Raft log, but
# changes no data and normally needs no login. If it does, a linearizable read waits for the quorum before it is denied.
barrier() {
    local response
    response=$(rpc "$1" maintenance/alarm) ||
        [[ $response == *"$login_error"* && $(rpc "$1" kv/range '{"key":"AA=="}') == *"$login_error"* ]]
}

# The peer port responds even without a quorum.
is_running() { http GET "$1" "$peer_port" /members >/dev/null; }

lease_ids() { rpc "$1" kv/lease/leases | fields ID; }

# Summarizes what can change in a cluster without clients: leases expire, and their keys are deleted.
fingerprint() {
    local revision leases
    revision=$(status_field "$1" revision) && leases=$(lease_ids "$1" | sort | sha256sum) || return 1
    echo "revision $revision, leases ${leases:0:16}"
}

has_auth() { [[ $(rpc "$1" kv/range '{"key":"AA==","serializable":true}') == *"$login_error"* ]]; }

# ctl HOST ARGUMENT...: runs etcdctl as etcd's root user. Inherited ETCDCTL_ variables would conflict with the flags.
ctl() (
    unset "${!ETCDCTL_@}"
    export ETCDCTL_API=3
    if [[ ${ETCD_ROOT_PASSWORD:-} ]] && has_auth "$1"; then export ETCDCTL_USER=root:$ETCD_ROOT_PASSWORD; fi
    exec timeout "${ctl_timeout:-20}" "${programs}etcdctl" --endpoints "http://$1:$client_port" --dial-timeout 10s "${@:2}"
)
