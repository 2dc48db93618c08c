#!/bin/bash
# Removes slots, subscriptions and the recipe's schema from both servers.
# shellcheck source=lib/servers.sh
. "${0%/*}/lib/servers.sh"
# shellcheck source=lib/teardown.sh
. "$recipe/lib/teardown.sh"

# A shadow may have received rows after the final copy had read the sequences. Its next insert would collide with them.
copy_sequences() { sql source "$1" -f "$recipe/sql/export-sequences.sql" | load "$1"; }

if [[ $VM_OUTCOME == committed ]]; then active=target stale=source; else active=source stale=target; fi
if [[ $VM_DIRECTION == forward ]]; then older=source; else older=target; fi

if [[ $own_side == "$older" ]]; then
    # The newer guest is down.
    connect $own_side
    teardown $own_side
elif [[ ${VM_SHADOW_READY:-} ]]; then
    connect source
    connect target
    for_each_database "$(<"$work/streamed")" copy_sequences
    teardown source
    teardown target
    rm -rf "$state/cutover"
elif [[ ${VM_SHADOW:-} ]]; then
    # The shadow's server and state are gone.
    connect source
    teardown source
elif [[ -d $state/cutover ]]; then
    connect $active
    teardown $active
    # The stale version may have been stopped. It gets no writes, and the next copy to it starts with a teardown.
    if (connect $stale) 2>&1; then
        connect $stale
        teardown $stale
    fi
    rm -rf "$state/cutover"
fi
