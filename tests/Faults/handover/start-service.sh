#!/bin/sh
# Runs on a testbed node: starts one of Debian's servers for other hosts' clients, and prints its unit and its data folder.
# Needs ../use-disk.sh first.
# usage: start-service.sh postgresql|redis|mysql|etcd PASSWORD
set -eu
program=$1 password=$2
[ -d /run/testbed/units ] || { echo "This runs only on a testbed node with systemd." >&2; exit 1; }
cd /

disk=/var/lib/vmproxy/host/$program
if [ "$program" = redis ]; then
    unit=redis-server data=$disk
    printf '%s\n' 'bind * -::*' "requirepass $password" 'appendonly yes' 'appendfsync always' \
        'unixsocket /run/redis/server.sock' >>/etc/redis/redis.conf
    systemctl enable --quiet --now $unit
elif [ "$program" = mysql ]; then
    unit=mariadb data=$disk
    printf '%s\n' '[mariadbd]' 'bind-address = *' skip-name-resolve >/etc/mysql/mariadb.conf.d/70-faults.cnf
    mariadb-install-db --user=mysql --skip-test-db >/dev/null
    systemctl enable --quiet --now $unit
    { echo "CREATE USER shop IDENTIFIED BY '$password';" && cat /tmp/schema.sql; } | mariadb
elif [ "$program" = etcd ]; then
    unit=etcd data=$disk/default
    printf 'ETCD_%s_CLIENT_URLS=http://0.0.0.0:2379\n' LISTEN ADVERTISE >>/etc/default/etcd
    systemctl enable --quiet --now $unit
    # The clients' locks use this lease.
    curl --silent --fail --noproxy '*' --data '{"ID": 125534, "TTL": 86400}' 127.0.0.1:2379/v3/lease/grant >/dev/null
else
    major=$(find /usr/lib/postgresql -path '*/bin/postgres' | cut -d / -f 5 | sort -n | tail -n 1)
    unit=postgresql@$major-main data=$disk/$major/main
    rm -rf /etc/postgresql/*
    pg_createcluster "$major" main --port 5432 --locale C.UTF-8 -o 'listen_addresses=*' -- --no-sync >/dev/null
    echo 'host shop shop all scram-sha-256' >>"/etc/postgresql/$major/main/pg_hba.conf"
    sed -i '1i local shop shop scram-sha-256' "/etc/postgresql/$major/main/pg_hba.conf"
    systemctl enable --quiet postgresql
    systemctl start "$unit"
    PGPASSWORD=$password runuser -u postgres -- psql -Xq -v ON_ERROR_STOP=1 </tmp/schema.sql
fi
sync --file-system "$disk"
echo "$unit"
echo "$data"
