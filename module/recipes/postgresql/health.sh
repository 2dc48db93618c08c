#!/bin/bash
# Succeeds when the server accepts connections at the node's address, or on loopback if the host's clients reach that.
# shellcheck source=lib/options.sh
. "${0%/*}/lib/options.sh"
is_ready() { "$bin/pg_isready" --host="$1" --port="$port" --username="$superuser" --dbname=postgres; }
is_ready "$VM_ADDRESS" || { [[ ${VM_LOOPBACK_CLIENTS:-} ]] && is_ready 127.0.0.1; }
