#!/bin/bash
# Succeeds when the server accepts connections at the node's address.
# shellcheck source=lib/options.sh
. "${0%/*}/lib/options.sh"
exec "$bin/pg_isready" --host="$VM_ADDRESS" --port="$port" --username="$superuser" --dbname=postgres
