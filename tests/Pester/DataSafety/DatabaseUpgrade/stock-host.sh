#!/bin/bash
# Sets up Debian's PostgreSQL as its package does, and makes the programs in NEWER look like a second version's package.
# Runs on a testbed host with systemd.
set -euo pipefail
[[ -f /run/sshd.log ]] || { echo 'This is not a testbed host.' >&2 && exit 1; }
cd /
rm -rf /etc/postgresql/* /var/lib/postgresql/*
major=$(find /usr/lib/postgresql/*/bin/postgres | head -n 1 | cut -d / -f 5)

# /usr/lib is shared with the machine, so the host mounts a copy at each boot. Debian's generator then runs again, because it
# skips a cluster whose programs are missing.
cp -a /usr/lib/postgresql /var/lib/test-programs
ln -s "${NEWER%/bin}" /var/lib/test-programs/18
cat >/etc/systemd/system/test-programs.service <<UNIT
[Unit]
DefaultDependencies=no
Before=basic.target

[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=mount --bind /var/lib/test-programs /usr/lib/postgresql
ExecStart=systemctl daemon-reload
ExecStart=systemctl start --no-block postgresql

[Install]
WantedBy=basic.target
UNIT
systemctl enable --quiet --now test-programs postgresql

LC_ALL=C pg_createcluster --quiet --locale C.UTF-8 --port 5432 "$major" main -- --no-sync --allow-group-access
printf '%s\n' 'work_mem = 9MB # for reports' 'vacuum_defer_cleanup_age = 0' 'force_parallel_mode = off' |
    install -m 644 -o postgres -g postgres /dev/stdin "/etc/postgresql/$major/main/conf.d/site.conf"
systemctl daemon-reload
systemctl start "postgresql@$major-main"
runuser -u postgres -- psql -Xq -v ON_ERROR_STOP=1 <<'SQL'
ALTER SYSTEM SET maintenance_work_mem = '70MB';
ALTER SYSTEM SET log_line_prefix = '%m %u ';
ALTER SYSTEM SET archive_command = 'exit 0';
SELECT pg_reload_conf() \g /dev/null
CREATE ROLE shop LOGIN PASSWORD 'secret';
CREATE DATABASE shop OWNER shop;
\connect shop
SET ROLE shop;
CREATE TABLE written (name text PRIMARY KEY);
CREATE TABLE pooled (id serial PRIMARY KEY, port int);
SQL
sync
