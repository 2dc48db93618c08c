#!/bin/bash
# Makes the server writable if an interrupted cutover has left it a replica.
cd "${0%/*}" && recipe=$PWD || exit
. "$recipe/lib/server.sh"

open_socket own || fail "The server does not listen on port ${port[own]} yet."
# Clients wait for this hook. A password setting that is meant for the server's next start must not lock them out.
if ! log_in own; then
    echo "Could not check whether the server is a replica: $error"
    exit 0
fi
read_info own
wait_until_loaded own
detach own
