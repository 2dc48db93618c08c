#!/bin/bash
# Stops replication between the versions, and restores the settings that the copy has changed.
cd "${0%/*}" && recipe=$PWD || exit
. "$recipe/lib/server.sh"

for server in own other; do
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
    if [[ ${VM_OUTCOME:-} == aborted && -e $work/rewritten-$server ]]; then
        try "$server" BGREWRITEAOF || { read_info "$server" && wait_for_rewrite "$server" && call "$server" BGREWRITEAOF; }
    fi
done
rm -rf "$work"
