#!/bin/sh
# Runs a teardown script repeatedly on a private server while new sessions write, and prints the server's errors.
# usage: drop-publication.sh PROGRAMS SCRIPT ROUNDS
set -eu
PATH=$1:$PATH
script=$2 rounds=$3 folder=$(mktemp -d)
export PGHOST="$folder" PGUSER=postgres PGDATABASE=postgres PGOPTIONS=--client_min_messages=error
owner() { (cd / && runuser -u nobody -- "$@"); }
trap 'owner pg_ctl stop -s -m immediate -D "$folder/data"; wait; rm -rf "$folder"' EXIT
chown nobody "$folder"
owner initdb --no-sync -U postgres -A trust -D "$folder/data" >/dev/null
owner pg_ctl start -s -D "$folder/data" -l "$folder/log" -o "-k $folder -h '' -F -c wal_level=logical"
# A session reads these between finding the recipe's publication and reading it.
psql -Xq <<'SQL'
CREATE TABLE orders (id int PRIMARY KEY);
SELECT format('CREATE PUBLICATION other_%s FOR TABLE orders', generate_series(1, 500)) \gexec
SQL
echo 'UPDATE orders SET id = id' | pgbench --no-vacuum --connect -c 4 -j 4 -T 300 -f - >/dev/null 2>&1 &
for _ in $(seq "$rounds"); do
    cat - "$script" <<'SQL'
CREATE SCHEMA vmproxy_cutover CREATE TABLE identities (relation regclass, original text);
CREATE PUBLICATION vmproxy_cutover FOR TABLE orders;
SQL
done | psql -Xq -v ON_ERROR_STOP=1 >/dev/null
grep ERROR "$folder/log" || { kill -0 $! && psql -XAtc "SELECT count(*) || ' publications, no error' FROM pg_publication"; }
