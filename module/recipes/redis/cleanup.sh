#!/bin/bash
# Stops replication between the versions, and restores the settings that the copy has changed.
cd "${0%/*}" && recipe=$PWD || exit
. "$recipe/lib/server.sh"

servers=(own other)
if [[ ${VM_SHADOW:-} ]]; then
    # If the hook fails in the shadow's guest, it runs in the source's.
    if [[ $VM_VERSION == "$VM_MIGRATE_TO" ]]; then source=other; else source=own; fi
    connect "$source"
    restore_aof_settings "$source"
    [[ ${VM_SHADOW_READY:-} ]] || exit 0
    servers=(own)
fi

for server in "${servers[@]}"; do
    # A server that is down loses all temporary changes.
    open_socket "$server" || continue
    if ! log_in "$server"; then
        # Without this folder, no copy has started from this guest.
        [[ -d $work ]] || continue
        fail "Cannot log in to ${label[$server]}: $error"
    fi
    read_info "$server"
    detach "$server"
    restore_settings "$server"
    # The source stays active, and an append-only file of plain commands omits the pending ids of deleted stream entries.
    if [[ ${VM_OUTCOME:-} == aborted && -e $work/rewritten-$server ]]; then start_rewrite "$server"; fi
done
rm -rf "$work"
