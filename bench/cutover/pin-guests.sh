#!/bin/bash
# Moves the guest of one version at an address to core 0, and the recipes' other guests at the addresses to core 1.
# usage: pin-guests.sh VERSION ADDRESS [OTHER_ADDRESS...]
set -euo pipefail
version=$1
shift
for manager in $(pgrep --full 'vmrecipe [a-z]+ start'); do
    variables=$(tr '\0' '\n' <"/proc/$manager/environ")
    address=$(sed -n 's/^VM_ADDRESS=//p' <<<"$variables")
    [[ " $* " == *" $address "* ]] || continue
    core=1
    if [ "$address" = "$1" ] && grep -qxF "VM_VERSION=$version" <<<"$variables"; then core=0; fi
    # A hook's process may exit meanwhile.
    pgrep --ns "$manager" --nslist pid | xargs -n 1 taskset --all-tasks --pid --cpu-list $core >/dev/null 2>&1 || :
done
