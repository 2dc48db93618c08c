#!/bin/bash
# A pause hook that runs the setting TEST_TARGET_SQL in the target's newest database, after the pre-copy has verified it.
# With a copy hook as its argument, it runs TEST_EARLY_SQL before the pre-copy, when no background pass can come first.
set -eu
plant() (
    export PGUSER=postgres PGPASSWORD=$POSTGRES_PASSWORD PGHOST=$VM_PREDECESSOR_ADDRESS
    export PGOPTIONS='-c default_transaction_read_only=off -c synchronous_commit=off'
    if [[ $VM_DIRECTION == forward ]]; then PGHOST=127.0.0.1; fi
    # A logical copy has another name so far.
    copy='SELECT datname FROM pg_database d JOIN pg_subscription ON subdbid = d.oid ORDER BY d.oid DESC LIMIT 1'
    "$POSTGRES_BIN/psql" -Xq -v ON_ERROR_STOP=1 -o /dev/null "$("$POSTGRES_BIN/psql" -XAtc "$copy" postgres)" <<<"$1"
)
case $VM_PHASE in
    pause) plant "${TEST_TARGET_SQL:-}" ;;
    precopy) plant "${TEST_EARLY_SQL:-}" ;;
esac
exec "$@"
