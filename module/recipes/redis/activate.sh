#!/bin/bash
# Makes the server writable. If an interrupted cutover has left a partial copy, the previous data returns first.
cd "${0%/*}" && recipe=$PWD || exit
. "$recipe/lib/server.sh"
. "$recipe/lib/snapshot.sh"

if [[ -e $data/previous/complete ]]; then
    # No cleanup may revert the data of an active version.
    : >"$data/previous/id"
elif [[ -d $data/previous ]]; then
    request own revert
fi
open_socket own || fail "The server does not listen on port ${port[own]} yet."
# Clients wait for this hook. A password setting that is meant for the server's next start must not lock them out.
if ! log_in own; then
    echo "Could not check whether the server is a replica: $error"
    # The supervisor has the password with which the server started.
    if is_supervised own; then try_request own unlock || true; fi
    exit 0
fi
read_info own
wait_until_loaded own
detach own
discard_transient_snapshot
unlock_writes own
