#!/bin/sh
# Wraps a hook, so that the fault suite can hold a cutover in the hook's phase (Gates.ps1).
# usage: gate.sh HOOK [ARGUMENT...]
gate=/tmp/fault-gate/$VM_PHASE
if [ ! -d "$gate" ] || rm "$gate/skip-once" 2>/dev/null; then
    "$@"
    exit
fi

# The suite opens the gate by removing its folder.
hold() {
    while [ -d "$gate" ]; do
        if [ -e "$gate/fail" ]; then
            echo "Injected failure in $VM_PHASE."
            touch "$gate/failed"
            exit 1
        fi
        sleep 0.05
    done
}

[ -e "$gate/after" ] || touch "$gate/reached"
[ ! -e "$gate/before" ] || hold
"$@" || exit
touch "$gate/reached" 2>/dev/null
hold
