#!/bin/bash
# Sets up Debian's PostgreSQL as an administrator might have. Runs on a testbed host, whose /etc and /var/lib are private.
set -euo pipefail
[[ -f /run/sshd.log ]] || { echo 'This is not a testbed host.' >&2 && exit 1; }
cd /
rm -rf /etc/postgresql/* /var/lib/postgresql/*
install -d -m 2775 -o postgres -g postgres /run/postgresql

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
pg_ctlcluster "$major" main start
runuser -u postgres -- psql -Xq -v ON_ERROR_STOP=1 <<'SQL'
CREATE ROLE shop LOGIN PASSWORD 'secret';
CREATE DATABASE shop OWNER shop;
\connect shop
SET ROLE shop;
CREATE TABLE written (name text PRIMARY KEY);
SQL
