#!/bin/bash
# Sets up a primary with a synchronous standby, more folders than its data directory, and an archive script.
set -euo pipefail
[[ -f /run/sshd.log ]] || { echo 'This is not a testbed host.' >&2 && exit 1; }
cd /
major=$(find /usr/lib/postgresql/*/bin/postgres | head -n 1 | cut -d / -f 5)
conf=/etc/postgresql/$major/primary
read -r address _ < <(hostname -I)
install -d -m 700 -o postgres -g postgres /var/lib/{pg-wal,pg-space,pg-standby-space,pg-archive,postgresql/bin}
pg_createcluster --quiet --port 5440 "$major" primary -- --no-sync --waldir=/var/lib/pg-wal
install -m 755 /dev/stdin /var/lib/postgresql/bin/archive <<'SCRIPT'
#!/bin/sh -e
echo "$2 $ARCHIVE_SITE $ARCHIVE_TOKEN" >>/var/log/postgresql/archive.log
cp "$1" "/var/lib/pg-archive/$2"
SCRIPT
printf '%s\n' "ARCHIVE_SITE = 'north hall'" "ARCHIVE_TOKEN = 'a-long-token'" >>"$conf/environment"
cat >"$conf/conf.d/site.conf" <<'CONF'
listen_addresses = '*'
archive_mode = on
archive_command = '/var/lib/postgresql/bin/archive %p %f'
CONF
echo shop >"$conf/clients"
printf '%s\n' "host all @clients $address/24 scram-sha-256" 'host all near samenet scram-sha-256' \
    "host replication postgres $address/32 trust" >>"$conf/pg_hba.conf"
systemctl start "postgresql@$major-primary"
runuser -u postgres -- psql -Xq -p 5440 -v ON_ERROR_STOP=1 <<'SQL'
CREATE ROLE shop LOGIN PASSWORD 'secret';
CREATE ROLE near LOGIN PASSWORD 'secret';
CREATE TABLESPACE space LOCATION '/var/lib/pg-space';
CREATE TABLE written (name text) TABLESPACE space;
SQL

pg_createcluster --quiet --port 5441 "$major" standby -- --no-sync
rm -r "/var/lib/postgresql/$major/standby"
runuser -u postgres -- pg_basebackup -h "$address" -p 5440 -D "/var/lib/postgresql/$major/standby" --no-sync -c fast -R -C -S \
    standby -T /var/lib/pg-space=/var/lib/pg-standby-space
systemctl start "postgresql@$major-standby"
echo "synchronous_standby_names = '*'" >>"$conf/conf.d/site.conf"
systemctl reload "postgresql@$major-primary"
