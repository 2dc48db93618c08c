#!/bin/bash
# Sets up Debian's PostgreSQL and PgBouncer as an administrator might have. Runs on a testbed host with systemd.
set -euo pipefail
[[ -f /run/sshd.log ]] || { echo 'This is not a testbed host.' >&2 && exit 1; }
cd /
rm -rf /etc/postgresql/* /var/lib/postgresql/*

# /usr/lib is shared with the machine, so the locale goes into a mount.
cp -r /usr/lib/locale /var/lib/test-locales
rm -f /var/lib/test-locales/locale-archive
localedef -i de_DE -f UTF-8 /var/lib/test-locales/de_DE.utf8
mount --bind /var/lib/test-locales /usr/lib/locale

major=$(find /usr/lib/postgresql/*/bin/postgres | head -n 1 | cut -d / -f 5)
install -d -m 700 -o postgres -g postgres /var/lib/postgresql/wal
LC_ALL=C pg_createcluster --quiet --locale de_DE.UTF-8 --port 5432 "$major" main -- --no-sync
cat >"/etc/postgresql/$major/main/conf.d/site.conf" <<'CONF'
wal_level = replica
work_mem = 9MB
archive_mode = on
archive_command = 'test ! -f /var/lib/postgresql/wal/%f && cp %p /var/lib/postgresql/wal/%f'
app.motto = 'it''s \\ "größer"'
CONF
install -d -o postgres /var/lib/exports
printf '[Service]\nReadWritePaths=/var/lib/exports\n' |
    install -D -m 644 /dev/stdin "/etc/systemd/system/postgresql@$major-main.service.d/files.conf"
systemctl daemon-reload
systemctl start "postgresql@$major-main"

# The tablespaces are beside the data, in a folder of another file system, and at a mount point.
for disk in fast slow; do mount -t tmpfs -o size=96m,X-mount.mkdir tmpfs /var/lib/$disk; done
install -d -m 700 -o postgres /var/lib/{near,fast/space,slow}
runuser -u postgres -- psql -Xq -v ON_ERROR_STOP=1 <<'SQL'
ALTER SYSTEM SET ssl_passphrase_command = 'echo hunter2';
CREATE ROLE shop LOGIN PASSWORD 'secret';
CREATE DATABASE shop OWNER shop;
\connect shop
CREATE TABLESPACE near LOCATION '/var/lib/near';
CREATE TABLESPACE fast OWNER shop LOCATION '/var/lib/fast/space' WITH (random_page_cost = 1.1);
CREATE TABLESPACE slow LOCATION '/var/lib/slow';
CREATE TABLE near TABLESPACE near AS SELECT generate_series(1, 1000) n;
CREATE TABLE slow TABLESPACE slow AS TABLE near;
SET ROLE shop;
CREATE TABLE written (name text PRIMARY KEY) TABLESPACE fast;
CREATE TABLE pooled (id serial PRIMARY KEY, port int);
SQL

echo "${POOLER_CONFIG/\/tmp\/users//etc/pgbouncer/userlist.txt}" >/etc/pgbouncer/pgbouncer.ini
printf '"%s" "secret"\n' postgres shop >/etc/pgbouncer/userlist.txt
systemctl start pgbouncer
