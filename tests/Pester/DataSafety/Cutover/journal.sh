#!/bin/bash
# An append-only list with its cutover hooks. The settings FAIL_IN and HANG_IN name a phase whose hook fails or hangs.
set -euo pipefail

case $1 in
start)
    touch "$VM_STATE/list"
    exec busybox nc -ll -p "$PORT" -e "$0" serve
    ;;
serve)
    read -r command words
    case $command in
    add) echo "$words" >>"$VM_STATE/list" ;;
    change) read -r old new <<<"$words" && sed -i "s/^$old\$/$new/; /^\$/d" "$VM_STATE/list" ;;
    load) echo "$words" >"$VM_STATE/list" ;;
    esac
    echo "$VM_VERSION: $(xargs <"$VM_STATE/list")"
    ;;
compare)
    if [[ -n ${VM_COMPARE-} && ${HANG_IN-} == compare ]]; then
        echo '{"message":"hanging"}'
        sleep infinity
    fi
    if [[ $VM_PHASE == verify || -n ${VM_COMPARE-} ]]; then
        differences=
        [[ $(xargs <"$VM_PREDECESSOR_STATE/0/list") == "$(xargs <"$VM_STATE/list")" ]] || differences='"list"'
        echo '{"verification":{"method":"words","objects":1,"coverage":1,"differences":['"$differences"']}}'
    fi
    echo '{"ready":true}'
    ;;
hook)
    if [[ $VM_PHASE == "${FAIL_IN-}" ]]; then
        echo "Injected failure."
        exit 1
    fi
    if [[ $VM_PHASE == "${HANG_IN-}" ]]; then
        echo '{"lagBytes":512}'
        sleep infinity
    fi
    case $VM_PHASE-${VM_DIRECTION-} in
    check-*) echo "Ready to copy." ;;
    final-forward | rejoin-forward) cp "$VM_PREDECESSOR_STATE/0/list" "$VM_STATE/list" ;;
    final-reverse)
        exec 3<>"/dev/tcp/$VM_PREDECESSOR_ADDRESS/$PORT"
        echo "load $(xargs <"$VM_STATE/list")" >&3
        read -r _ <&3
        ;;
    esac
    ;;
esac
