#!/bin/sh
# Runs on a testbed node: starts Debian's PostgreSQL or Redis for other hosts' clients, and prints its unit and its data folder.
# Needs ../use-disk.sh first.
# usage: start-service.sh postgresql|redis PASSWORD
set -eu
program=$1 password=$2
[ -d /run/testbed/units ] || { echo "This runs only on a testbed node with systemd." >&2; exit 1; }
cd /

disk=/var/lib/vmproxy/host/$program
if [ "$program" = redis ]; then
    unit=redis-server data=$disk
    printf '%s\n' 'bind * -::*' "requirepass $password" 'appendonly yes' 'appendfsync always' >>/etc/redis/redis.conf
    systemctl enable --quiet --now $unit
else
    major=$(find /usr/lib/postgresql -path '*/bin/postgres' | cut -d / -f 5 | sort -n | tail -n 1)
    unit=postgresql@$major-main data=$disk/$major/main
    rm -rf /etc/postgresql/*
    pg_createcluster "$major" main --port 5432 --locale C.UTF-8 -o 'listen_addresses=*' -- --no-sync >/dev/null
    echo 'host shop shop all scram-sha-256' >>"/etc/postgresql/$major/main/pg_hba.conf"
    systemctl enable --quiet postgresql
    systemctl start "$unit"
    PGPASSWORD=$password runuser -u postgres -- psql -Xq -v ON_ERROR_STOP=1 </tmp/schema.sql
fi
sync --file-system "$disk"
echo "$unit"
echo "$data"
