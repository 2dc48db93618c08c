#!/bin/bash
# The check hook: refuses a cutover that would lose something, and changes nothing.
# shellcheck source=lib/common.sh
. "${0%/*}/lib/common.sh"
# shellcheck source=lib/control.sh
. "${0%/*}/lib/control.sh"
# shellcheck source=lib/members.sh
. "${0%/*}/lib/members.sh"
# shellcheck source=lib/support.sh
. "${0%/*}/lib/support.sh"

mib=$((1024 * 1024))

check_supervisor() {
    [[ ! -d $target_state/control || -O $target_state/control ]] ||
        fail "Version $VM_MIGRATE_TO runs as another user. Both releases need the same -User."
    if [[ $VM_DIRECTION == reverse ]] && ! is_supervised "$target_state"; then
        fail "Version $VM_MIGRATE_TO was not started by the etcd recipe and cannot restore a snapshot." \
            "To go back, publish its etcd with -Recipe etcd under a higher version number."
    fi
    is_supervised "$state" || fail "The start command of version $VM_VERSION must end with 'exec recipe/start.sh'."
    [[ ! -e $target_state/active ]] || fail "Version $VM_MIGRATE_TO has not been deactivated."
}

check_auth() {
    local output
    [[ ${ETCD_ROOT_PASSWORD:-} ]] ||
        fail "Authentication is enabled. Set the secret ETCD_ROOT_PASSWORD with Set-AppSetting on every node."
    output=$(ctl "$source_host" user list 2>&1) || fail "Cannot log in with ETCD_ROOT_PASSWORD: ${output##*$'\n'}"
    # A simple token holds a Raft index. etcd waits for that index before it rejects the token, and a restore resets the index.
    [[ $token_type ]] ||
        fail "Clients with simple authentication tokens hang after a restore. Start version $VM_MIGRATE_TO with" \
            "ETCD_AUTH_TOKEN=jwt,... or, if your clients log in again after a timeout, ETCD_AUTH_TOKEN=simple."
}

check_space() {
    # The snapshot, its restored copy, and two preallocated segments of the write-ahead log.
    local needed=$((2 * size + 128 * mib)) free
    ((quota != 0)) || quota=$((2048 * mib))
    ((quota < 0 || size < quota)) ||
        fail "The database has $size bytes, but version $VM_MIGRATE_TO allows $quota. Raise ETCD_QUOTA_BACKEND_BYTES."
    free=$(df --output=avail -B 1 "$target_state" | tail -n 1)
    ((free >= needed)) || fail "The restore needs $((needed / mib)) MiB of disk space, but $((free / mib)) MiB are free."
}

locate_versions
check_supervisor
read -r target_version ports quota token_type <"$target_state/control/server" ||
    fail "Version $VM_MIGRATE_TO started on a full disk. Restart its guest."
[[ $ports == "$client_port/$peer_port" ]] || fail "Version $VM_MIGRATE_TO uses the ports $ports, not $client_port/$peer_port."

source_version=$(http GET "$source_host" "$client_port" /version && field etcdserver) ||
    fail "Version $VM_MIGRATE_FROM does not respond. It needs a quorum and must listen on http://0.0.0.0:$client_port;" \
        "the etcd recipe does not support TLS."
require_supported_version "$source_version"
size=$(status_field "$source_host" dbSize) || fail "Version $VM_MIGRATE_FROM needs etcd's option --enable-grpc-gateway."
require_supported_members "$source_host"
require_supported_data "$source_host"
if needs_login "$source_host"; then check_auth; fi
check_space
echo "etcd $source_version to $target_version: clients wait for a restore of $(((size + mib - 1) / mib)) MiB and an election."
