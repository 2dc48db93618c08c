#!/bin/bash
# Requests a fast shutdown. After SIGTERM the server would wait for every client to disconnect.
# shellcheck source=lib/options.sh
. "${0%/*}/lib/options.sh"
if [[ ! -f $data/postmaster.pid ]]; then
    data=$(PGPASSWORD=$password "$bin/psql" -XAtw -h 127.0.0.1 -p "$port" -U "$superuser" -c 'SHOW data_directory' template1)
fi
exec "$bin/pg_ctl" stop --pgdata="$data" --mode=fast --no-wait
