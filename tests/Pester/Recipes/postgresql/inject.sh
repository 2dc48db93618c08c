#!/bin/bash
# A pause hook that runs the setting TEST_SQL on the source, between the pre-copy and the final copy.
set -eu
export PGUSER=postgres PGPASSWORD=$POSTGRES_PASSWORD PGDATABASE=${TEST_DATABASE:-shop} PGHOST=127.0.0.1
if [[ $VM_DIRECTION == forward ]]; then PGHOST=$VM_PREDECESSOR_ADDRESS; fi
"$POSTGRES_BIN/psql" -Xq -v ON_ERROR_STOP=1 -o /dev/null <<<"${TEST_SQL:-}"
exec recipe/pooler.sh PAUSE
