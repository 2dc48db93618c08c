# shellcheck shell=bash disable=SC2154
# Removes what this or an earlier cutover created in a server. Needs servers.sh.

teardown_database() { sql "$1" "$2" --output=/dev/null -f "$recipe/sql/teardown-database.sql"; }

# Slots go first: they retain WAL, and the rest may have to wait for a lock.
teardown() {
    local databases
    server_sql "$1" --output=/dev/null -f "$recipe/sql/teardown-server.sql"
    databases=$(list_databases "$1")
    for_each_database "$databases" teardown_database "$1"
}
