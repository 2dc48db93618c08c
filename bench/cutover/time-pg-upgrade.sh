#!/bin/bash
# Prints the downtime of pg_upgrade --link on the demo's data, in milliseconds: from stopping the old server until the new one
# has answered a query. initdb and a checkpoint come before that, and no statistics are rebuilt.
# With an address, it times pg_basebackup of that server and pg_upgrade --link on the copy. PGPASSWORD is the superuser's.
# usage: time-pg-upgrade.sh OLD_BIN NEW_BIN MEGABYTES [ADDRESS]
set -euo pipefail
old=$1 new=$2 megabytes=$3 address=${4:-}
demo=$(dirname "$(readlink -f "$0")")/../../scripts/cutover/postgresql
folder=$(mktemp -d)

password=${PGPASSWORD:-unused}
unset "${!PG@}"
run() { PGHOST=$folder PGPASSWORD=$password LC_ALL=C HOME=$folder setpriv --reuid=postgres --regid=postgres --clear-groups "$@"; }
start() { run "$1/pg_ctl" start -t 900 --pgdata="$2" --log="$2.log" --options="-k $folder -c listen_addresses="; }

remove() {
    local data
    for data in old new; do
        if [[ -f $folder/$data/postmaster.pid ]]; then run "$new/pg_ctl" stop --silent -D "$folder/$data" -m immediate; fi
    done
    rm -rf "$folder"
}
trap remove EXIT

chown postgres "$folder"
cd "$folder"
if [[ $address ]]; then
    run "$new/initdb" --auth=peer --locale=C.UTF-8 --data-checksums new
    stopped=$(date +%s%3N)
    # pg_upgrade flushes the files.
    run "$new/pg_basebackup" --host="$address" --pgdata=old --checkpoint=fast --no-sync --no-manifest
    echo 'local all all peer' >old/pg_hba.conf
    start "$old" old
else
    run "$old/initdb" --auth=peer --locale=C.UTF-8 --data-checksums old
    run "$new/initdb" --auth=peer --locale=C.UTF-8 --data-checksums new
    start "$old" old
    cat "$demo/schema.sql" "$demo/grow.sql" | run "$old/psql" -Xq -v ON_ERROR_STOP=1 -v megabytes="$megabytes"
    run "$old/psql" -Xq -c CHECKPOINT
    stopped=$(date +%s%3N)
fi
run "$old/pg_ctl" stop -t 900 --pgdata=old --mode=fast
run "$new/pg_upgrade" --link --old-bindir="$old" --old-datadir=old --new-datadir=new
start "$new" new
run "$new/psql" -Xq -c 'SELECT max(id) FROM samples' shop
echo $(($(date +%s%3N) - stopped))
