#!/bin/bash
# The host's part of Upgrades.ps1 for PostgreSQL. STEP chooses it. stock-host.sh has set up the testbed host.
set -euo pipefail
[[ -f /run/sshd.log ]] || { echo 'This is not a testbed host.' >&2 && exit 1; }
cd /tmp
export LC_ALL=C
old=/usr/lib/postgresql/15/bin
run() { setpriv --reuid=postgres --regid=postgres --clear-groups "$@"; }
repeat() { run $old/psql -Xq -v ON_ERROR_STOP=1 shop <<<"SELECT format('$2', n) FROM generate_series(1, $1) n \gexec"; }

case ${STEP:?} in
load)
    # Debian 12's pg_upgradecluster knows neither these settings nor that 18 has checksums by default.
    systemctl stop postgresql@15-main
    rm /etc/postgresql/15/main/conf.d/site.conf
    run $old/pg_checksums --enable /var/lib/postgresql/15/main &>/dev/null
    cp -a /etc/postgresql/15 saved
    systemctl start postgresql@15-main
    # shellcheck disable=SC2016
    case $SHAPE in
    0) ;;
    tables) repeat "${COUNT:-5000}" 'CREATE TABLE t%s (id int PRIMARY KEY, body text); INSERT INTO t%1$s VALUES (1, now())' ;;
    gin)
        repeat 1 'CREATE TABLE notes AS SELECT id, jsonb_build_object($$kind$$, id %% 1000, $$key$$, md5(id::text)) AS fields,
            ARRAY[id %% 5000, id %% 7001] AS tags FROM generate_series(1, 1200000) id'
        run $old/psql -Xq shop -c 'ALTER TABLE notes ADD PRIMARY KEY (id)' -c 'CREATE INDEX ON notes USING gin (fields)' \
            -c 'CREATE INDEX ON notes USING gin (tags)' -c 'VACUUM ANALYZE'
        ;;
    databases) repeat "${COUNT:-40}" 'CREATE DATABASE d%s' ;;
    partitions)
        repeat 1 'CREATE TABLE events (day int, id int, body text, PRIMARY KEY (day, id)) PARTITION BY LIST (day)'
        repeat "${COUNT:-1000}" 'CREATE TABLE events%s PARTITION OF events FOR VALUES IN (%1$s);
            INSERT INTO events SELECT %1$s, id, md5(id::text) FROM generate_series(1, 1000) id'
        ;;
    objects)
        repeat "${COUNT:-20000}" 'SELECT lo_from_bytea(0, string_agg(sha256((%s + i)::text::bytea), NULL))
            FROM generate_series(1, 128) i' >/dev/null
        ;;
    *) run $old/pgbench --initialize --quiet --scale "${SHAPE/busy/50}" --init-steps dtGvp shop 2>/dev/null ;;
    esac
    run $old/psql -XAtc "SELECT '$SHAPE${COUNT:+ $COUNT}: ' || pg_size_pretty(pg_database_size('shop'))"
    ;;
reset)
    [[ ! -d /etc/postgresql/18/main ]] || pg_dropcluster --stop 18 main
    systemctl stop postgresql@15-main
    rm -rf /etc/postgresql/1[58]
    cp -a saved /etc/postgresql/15
    systemctl daemon-reload
    systemctl start postgresql@15-main
    sync
    ;;
watch)
    # One write at a time, each on a new connection.
    touch watching
    # shellcheck disable=SC2016
    setsid --fork flock lock bash -c 'while [ -e watching ]; do
        PGPASSWORD=secret $0/psql -h 127.0.0.1 -p 5432 -U shop -Xqc "INSERT INTO pooled DEFAULT VALUES" && date +%s%3N; sleep 0.1
    done' $old >writes 2>/dev/null
    until [[ -s writes ]]; do sleep 0.1; done
    [[ $SHAPE == busy ]] || exit 0
    # Each pause ends a run of pgbench. Its log has the transactions of every second.
    rm -rf load && install -d -o postgres load
    # shellcheck disable=SC2016
    setsid --fork flock load.lock bash -c 'cd load; while [ -e ../watching ]; do
        setpriv --reuid=postgres --regid=postgres --clear-groups $0/pgbench -h /run/postgresql -p 5432 -n -c 4 -T 5 \
            --log --aggregate-interval 1 shop || sleep 0.1
    done' $old &>/dev/null
    sleep 16
    date +%s >began
    ;;
peer)
    # pg_dump 18.6 takes this internal option of later 15 servers for the user's, and its own server rejects it.
    for database in $(run $old/psql -XAtc 'SELECT datname FROM pg_database WHERE datallowconn'); do
        run $old/psql -Xqd "$database" -c "UPDATE pg_attribute SET attoptions = NULL WHERE attoptions::text ~ 'pg_attver'"
    done
    pg_upgradecluster -v 18 -m "$METHOD" 15 main >&2
    ;;
report)
    ended=$(date +%s)
    count=$(wc -l <writes)
    until (($(wc -l <writes) > count)); do sleep 0.1; done
    rm watching
    flock lock true
    awk 'NR > 1 && $1 - last > most { most = $1 - last } { last = $1 } END { print most }' writes
    [[ $SHAPE == busy ]] || exit 0
    flock load.lock true
    cat load/* | awk -v began="$(<began)" -v ended="$ended" '
        $1 >= began - 10 && $1 < began { before += $2 / 10 }
        $1 >= began && $1 < ended { during += $2 / (ended - began) }
        END { print 100 * during / before }'
    ;;
esac
