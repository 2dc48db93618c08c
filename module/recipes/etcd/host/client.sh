# shellcheck shell=bash
# Requests to the member that member.sh has read, and to its peers. They only ask for versions, members and health, often at an
# address that no certificate has, so they do not verify the server. A password goes only to 127.0.0.1.
# shellcheck disable=SC2016,SC2034,SC2154 # Some strings are scripts, and host.sh joins the files.

# has_tls CLIENT|PEER
has_tls() { [[ ${options[ETCD_LISTEN_$1_URLS]} == https:* ]]; }

client_url() { echo "${options[ETCD_LISTEN_CLIENT_URLS]%%:*}://$1:$client_port"; }

# http HOST PORT PATH: prints the body, and fails unless the status is 200. A host without TLS needs no curl.
http() {
    local socket line headers='' body length=1000000000
    exec {socket}<>"/dev/tcp/${1//[][]/}/$2" || return 1
    printf 'GET %s HTTP/1.0\r\nHost: localhost\r\n\r\n' "$3" >&"$socket"
    while read -r -t 5 -u "$socket" line && [[ $line != $'\r' ]]; do
        headers+=$line
        # The peer port can take five seconds to close the connection.
        if [[ $line =~ ^Content-Length:\ ([0-9]+) ]]; then length=${BASH_REMATCH[1]}; fi
    done
    # Status 1 is the end of the input, and higher ones are timeouts.
    [[ $headers == HTTP/1.?\ 200* ]] && { read -r -t 10 -N "$length" -u "$socket" body || (($? == 1)); } && echo "$body"
}

# https URL CERTIFICATE KEY [CURL_OPTION...]: connects from the member's own network, where the source address is not translated.
https() {
    command -v curl >/dev/null || fail "The host needs curl to reach a member with TLS."
    nsenter --target "${pid:-$$}" --net "${as_user[@]}" curl -q --silent --show-error --fail --globoff --noproxy '*' \
        --max-time 10 --insecure --no-alpn ${2:+--cert "$2" --key "${3:-$2}"} "${@:4}" "${1/\/0.0.0.0:/\/127.0.0.1:}"
}

# ask_member PATH: sets $response from the peer port, which accepts a certificate only from an address that it names.
ask_member() {
    local prefix=ETCD_PEER${options[ETCD_PEER_CLIENT_CERT_FILE]:+_CLIENT}
    local request=("https://$peer$1" "${options[${prefix}_CERT_FILE]:-}" "${options[${prefix}_KEY_FILE]:-}")
    if has_tls PEER; then
        response=$(https "${request[@]}" --interface "$VM_ADDRESS" 2>&1) || response=$(https "${request[@]}" 2>&1)
    else
        response=$(http "${peer%:*}" "${peer##*:}" "$1" 2>&1)
    fi || fail "The member does not respond at $peer. ${response//$'\n'/ }"
}

# fields NAME: prints every value of a string field in the response; for an array, its first element.
fields() { awk -v RS='[{},]' -F '"' -v name="$1" '$2 == name { print $4 }' <<<"$response"; }

# Sets $identity to etcdctl's flags for a certificate that the client port accepts.
find_identity() {
    local prefix certificate key output
    identity=()
    has_tls CLIENT || return 0
    for prefix in ETCD_CLIENT ETCD ETCD_PEER_CLIENT ETCD_PEER; do
        certificate=${options[${prefix}_CERT_FILE]:-} key=${options[${prefix}_KEY_FILE]:-}
        [[ ! ${ETCD_ROOT_CERT_FILE:-} ]] || certificate=$ETCD_ROOT_CERT_FILE key=${ETCD_ROOT_KEY_FILE:-$ETCD_ROOT_CERT_FILE}
        if [[ $certificate ]] && output=$(https "$(client_url "$client_host")/version" "$certificate" "$key" 2>&1); then
            identity=(--insecure-skip-tls-verify --cert "$certificate" --key "$key")
            return
        fi
    done
    fail "The client port does not respond: ${output//$'\n'/ }. If it needs another certificate, set ETCD_ROOT_CERT_FILE and" \
        "ETCD_ROOT_KEY_FILE with Set-AppSetting, to files that $owner can read."
}

# ctl URL ARGUMENT...: logs in as $login, which must not appear in arguments.
ctl() {
    local flags=(--endpoints "$1")
    [[ $1 != https:* ]] || flags+=("${identity[@]}")
    "${as_user[@]}" env -i ETCDCTL_API=3 /bin/sh -c 'ETCDCTL_USER=$(cat) exec "$@"' ctl "${program}ctl" "${flags[@]}" "${@:2}" \
        <<<"${login:-}"
}

# ask_as_root ARGUMENT...: which commands need a login depends on etcd's version.
ask_as_root() {
    ctl "$(client_url 127.0.0.1)" "$@" ||
        { [[ ${ETCD_ROOT_PASSWORD:-} ]] && login=root:$ETCD_ROOT_PASSWORD ctl "$(client_url 127.0.0.1)" "$@"; }
}

# A linearizable read needs a quorum and the whole log, also if it is then denied.
is_healthy() {
    local output
    output=$(ctl "$1" --command-timeout 3s get health 2>&1) ||
        [[ $output =~ etcdserver:\ (user name is empty|permission denied) ]]
}
