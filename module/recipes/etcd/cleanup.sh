#!/bin/bash
# The cleanup hook: removes temporary files. After an abort, the target returns to the data that it had before.
# shellcheck source=lib/common.sh
. "${0%/*}/lib/common.sh"
# shellcheck source=lib/control.sh
. "${0%/*}/lib/control.sh"

# The older release's hook runs while the newer guest is down, and cannot reach that one.
[[ $VM_VERSION == "$VM_MIGRATE_TO" || $VM_DIRECTION == reverse ]] || exit 0
locate_versions
is_supervised "$target_state" || exit 0
if [[ ${VM_SHADOW_READY:-} ]]; then
    request "$state" release-leases
    rm -f "$state"/seed*
elif [[ $VM_OUTCOME == aborted ]]; then
    request "$target_state" revert "$VM_CUTOVER_ID"
fi
request "$target_state" clean
