#!/bin/sh
# The stand-in images' entry point. Like the official one, it runs initdb wherever PG_VERSION is missing.
set -eu
case $1 in -*) set -- postgres "$@" ;; esac
[ "$1" = postgres ] || exec "$@"
[ -z "${POSTGRES_PASSWORD_FILE:-}" ] || POSTGRES_PASSWORD=$(cat "$POSTGRES_PASSWORD_FILE")
unset POSTGRES_PASSWORD_FILE
export POSTGRES_PASSWORD
mkdir -p "$PGDATA"
chmod 700 "$PGDATA"
if [ "$(id -u)" = 0 ]; then
    find "$PGDATA" /run/postgresql ! -user postgres -exec chown -h postgres {} +
    exec gosu postgres "$0" "$@"
fi
if [ ! -s "$PGDATA/PG_VERSION" ]; then
    user=${POSTGRES_USER:-postgres}
    printf '%s\n' "$POSTGRES_PASSWORD" >/dev/shm/password
    # shellcheck disable=SC2086 # The variable has several arguments.
    initdb --username "$user" ${POSTGRES_INITDB_ARGS:-} --pwfile /dev/shm/password
    echo 'host all all all scram-sha-256' >>"$PGDATA/pg_hba.conf"
    [ "$user" = postgres ] || echo "CREATE DATABASE \"$user\"" | postgres --single postgres
fi
exec "$@"
