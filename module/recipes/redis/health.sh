#!/bin/bash
# Succeeds when the server has loaded its data and accepts clients.
cd "${0%/*}" && recipe=$PWD || exit
. "$recipe/lib/client.sh"
. "$recipe/lib/bind.sh"

# Protected mode would admit a connection to 127.0.0.1, but no client of another host.
is_local || host[own]=$VM_ADDRESS
connect own
call own PING
