#!/bin/bash
# Starts Debian's PostgreSQL and Redis with their default settings, but open to other hosts. Runs on a testbed host with systemd.
set -euo pipefail
[[ -f /run/sshd.log ]] || { echo 'This is not a testbed host.' >&2 && exit 1; }
cd /
export LC_ALL=C
rm -rf /etc/postgresql/* /var/lib/postgresql/* /var/lib/redis/*

pg_createcluster --quiet --locale C.UTF-8 --port 5432 -o 'listen_addresses=*' "${MAJOR:?}" main -- --no-sync
echo 'host all all all scram-sha-256' >>"/etc/postgresql/$MAJOR/main/pg_hba.conf"
printf '%s\n' 'bind * -::*' "requirepass ${PASSWORD:?}" >>/etc/redis/redis.conf
# systemd allows only five starts in ten seconds.
for unit in postgresql@ redis-server; do
    mkdir -p "/etc/systemd/system/$unit.service.d"
    printf '[Unit]\nStartLimitIntervalSec=0\n' >"/etc/systemd/system/$unit.service.d/benchmark.conf"
done
systemctl daemon-reload
systemctl restart "postgresql@$MAJOR-main" redis-server

runuser -u postgres -- psql -Xq -c "ALTER ROLE postgres PASSWORD '$PASSWORD'" -c 'CREATE DATABASE pgbench'
runuser -u postgres -- pgbench --initialize --quiet --scale 4 pgbench
runuser -u postgres -- psql -Xq -c CHECKPOINT
redis-benchmark -a "$PASSWORD" -t set -r 10000 -n 100000 -P 100 -q
# This one is never imported.
systemd-run --quiet --uid redis redis-server --port 6380 --requirepass "$PASSWORD" --save ''
