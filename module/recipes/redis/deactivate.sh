#!/bin/bash
# Makes the server reject writes by any route, also from open connections and scripts.
cd "${0%/*}" && recipe=$PWD || exit
. "$recipe/lib/server.sh"

may_lock || exit 0
open_socket own || fail "The server does not listen on port ${port[own]} yet."
if ! log_in own; then
    # The supervisor has the password with which the server started.
    if is_supervised own && try_request own lock; then exit 0; fi
    fail "Cannot log in to make the server reject writes. Set REDIS_PASSWORD to its current password: $error"
fi
# The fence closes only TCP connections.
[[ ! $socket_file ]] || try own CLIENT KILL LADDR "$socket_file:0" || true
# The check refuses to copy from or to a server without CONFIG.
if try own CONFIG GET min-replicas-to-write; then lock_writes own; fi
