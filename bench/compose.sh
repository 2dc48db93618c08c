#!/bin/bash
# Runs on a Docker host of the testbed: takes pgbench's data from postgres:15 to postgres:18 by METHOD, under a client.
# Prints the data's megabytes, the job's seconds, the client's longest time without a write, and vmcompose's pauses.
set -euo pipefail
mkdir -p /root/shop && cd /root/shop
write() {
    cat >compose.yaml <<YAML
services:
  db: { image: "postgres:$1", environment: { POSTGRES_PASSWORD: secret }, volumes: ["$2:/var/lib/postgresql$3"] }
  app: { image: "postgres:15", entrypoint: [writer], environment: { PGHOST: db, PGUSER: postgres, PGPASSWORD: secret } }
volumes: { old: {}, new: {} }
YAML
}
start() {
    docker compose up -d db
    until docker exec shop-db-1 pg_isready -qh 127.0.0.1; do sleep 0.05; done
}
sql() { docker exec -i shop-db-1 psql -XAtqU postgres "$@"; }

exec 3>&2
trap '[ $? = 0 ] || tail /root/compose.log >&3' EXIT
{
    write 15 old /data
    start
    docker exec shop-db-1 pgbench -U postgres -qis "${SCALE:?}" postgres
    sql -c 'CREATE TABLE written (id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY)' -c CHECKPOINT
    megabytes=$(sql -c "SELECT pg_database_size('postgres') / 1000000")
    docker compose up -d app
    sleep 3
    began=$EPOCHREALTIME pauses=
    case ${METHOD:?} in
        vmcompose)
            write 18 old ''
            pauses=$(vmcompose upgrade --yes --json | sed -n 's/.*"pauses":\[\([^]]*\)\].*/\1/p')
            ;;
        dump)
            docker compose stop -t 0 app
            docker exec shop-db-1 pg_dumpall -U postgres >dump.sql
            write 18 new ''
            start
            sql <dump.sql
            ;;
        link)
            docker compose stop -t 0 app
            docker compose stop db
            libraries=/usr/lib/$(uname -m)-linux-gnu
            docker run --rm -u postgres -v shop_old:/volume -v "${NEWER:?}:$NEWER:ro" -v "$libraries:$libraries:ro" \
                postgres:15 sh -ec "
                cd /volume; mkdir -m 700 .15; mv -- * .15; mkdir 18; cd /tmp
                $NEWER/bin/initdb --no-data-checksums -D /volume/18/docker; cp /volume/.15/*.conf /volume/18/docker
                PGHOST=/tmp $NEWER/bin/pg_upgrade --link -b /usr/postgresql -d /volume/.15 -D /volume/18/docker"
            write 18 old ''
            start
            ;;
    esac
    docker compose start app
    ended=$EPOCHREALTIME
    sleep 3
} >/root/compose.log 2>&1

wait=$(docker logs -t shop-app-1 | grep ' ok ' | cut -d ' ' -f 1 | date -f - +%s.%N |
    awk 'NR > 1 && $1 - last > most { most = $1 - last } { last = $1 } END { print most }')
lost=$(comm -23 <(docker logs shop-app-1 | awk '$2 == "ok" { print $3 }' | sort) <(sql -c 'TABLE written' | sort) | wc -l)
[ "$lost" = 0 ] || { echo "$METHOD has lost $lost writes." >&2; exit 1; }
[ "$METHOD" != vmcompose ] || vmcompose finish --yes >/dev/null
docker compose down -t 0 --volumes >/dev/null 2>&1
rm -f dump.sql
echo "$megabytes $(awk "BEGIN { print $ended - $began }") $wait $pauses"
