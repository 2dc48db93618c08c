#!/bin/bash
# Starts a server without Debian's tools, which archives with pgBackRest. Runs on a testbed host with systemd.
set -euo pipefail
[[ -f /run/sshd.log ]] || { echo 'This is not a testbed host.' >&2 && exit 1; }
cd /
data=/var/lib/pg-own/data
install -d -o postgres /var/lib/pg-{own,repository} /var/log/pgbackrest /etc/pgbackrest/conf.d
: >/etc/pgbackrest.conf
cat >/etc/pgbackrest/conf.d/own.conf <<CONF
[own]
repo1-path=/var/lib/pg-repository
compress-type=lz4
pg1-path=$data
pg1-port=5444
pg1-socket-path=/tmp
CONF
runuser -u postgres -- "${PROGRAMS:?}/initdb" --no-sync --locale C --auth-local peer --auth-host reject $data
cat >>$data/postgresql.conf <<'CONF'
port = 5444
unix_socket_directories = '/tmp'
archive_mode = on
archive_command = 'pgbackrest --stanza=own archive-push %p'
CONF
printf '%s\n' '[Service]' User=postgres KillMode=mixed KillSignal=SIGINT "ExecStart=$PROGRAMS/postgres -D $data" \
    >/etc/systemd/system/own.service
systemctl start own
timeout 120 sh -c "until $PROGRAMS/pg_isready -h /tmp -p 5444; do sleep 0.1; done"
runuser -u postgres -- pgbackrest --stanza=own stanza-create
