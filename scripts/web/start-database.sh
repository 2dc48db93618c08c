#!/bin/sh
# Starts a temporary PostgreSQL server on a testbed host, with a user and a database named shop.
# usage: start-database.sh PASSWORD
set -eu
bin=$(printf '%s\n' /usr/lib/postgresql/*/bin | sort --version-sort | tail -n 1)
export PGDATA=/tmp/shop-database
cd /tmp

runuser -u postgres -- "$bin/initdb" --no-sync --encoding UTF8 --auth-local trust --auth-host scram-sha-256
echo 'host shop shop samenet scram-sha-256' >>"$PGDATA/pg_hba.conf"
runuser -u postgres -- "$bin/pg_ctl" start --log /tmp/postgresql.log --options '-h 0.0.0.0 -k /tmp -c fsync=off'
"$bin/psql" -h /tmp -U postgres --set ON_ERROR_STOP=1 --set "password=$1" <<'SQL'
CREATE USER shop PASSWORD :'password';
CREATE DATABASE shop OWNER shop;
SQL
