#!/bin/bash
# The verify hook. Only members with equal contents form a cluster, so if each member has a quorum, all have the same contents.
# shellcheck source=lib/common.sh
. "${0%/*}/lib/common.sh"
# shellcheck source=lib/shadow.sh
. "${0%/*}/lib/shadow.sh"

locate_versions
if [[ ${VM_SHADOW:-} ]]; then
    verify_restored_seed
    exit
fi
retry 15 barrier "$target_host" ||
    fail "The restored member has no quorum: its peers are unreachable, or the source changed between their snapshots."
expected=$(fingerprint "$source_host") || fail "Version $VM_MIGRATE_FROM does not respond."
actual=$(fingerprint "$target_host") || fail "Version $VM_MIGRATE_TO does not respond."
[[ $actual == "$expected" ]] || fail "The copy ($actual) differs from the source ($expected)."
