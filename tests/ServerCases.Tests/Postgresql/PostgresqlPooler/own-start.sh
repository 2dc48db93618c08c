#!/bin/bash
# Starts PostgreSQL as a release without the recipe might: default settings, and no passwords.
set -eu
if [[ ! -d $VM_STATE/db ]]; then
    "$POSTGRES_BIN/initdb" --no-sync --auth=trust "$VM_STATE/db"
    echo 'host all all all trust' >>"$VM_STATE/db/pg_hba.conf"
fi
# The tests look for the socket where the recipe has it.
ln -s . /tmp/postgresql
exec "$POSTGRES_BIN/postgres" -D "$VM_STATE/db" -k /tmp -h '*'
