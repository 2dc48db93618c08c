#!/bin/bash
# Restores a backup beside the guest's server, and prints the table notes.
# usage: restore.sh PGBACKREST_OPTION...
set -euo pipefail
export PATH=$POSTGRES_BIN:$PATH PGDATA=/tmp/restored PGHOST=/tmp PGPORT=5499
pgbackrest --stanza=main --pg1-path=$PGDATA --archive-mode=off --log-level-console=error "$@" restore
echo 'local all all trust' >$PGDATA/pg_hba.conf
: >$PGDATA/postgresql.conf
# The restored server must not take the changes that are meant for the older version's subscriptions.
postgres -k /tmp -h '' -F --hot_standby=off --max_logical_replication_workers=0 >/tmp/restored.log 2>&1 &
until pg_isready --quiet; do
    kill -0 $! || { cat /tmp/restored.log && exit 1; }
    sleep 0.2
done
psql -XAt --command='TABLE notes'
pg_ctl stop --silent --mode=immediate
