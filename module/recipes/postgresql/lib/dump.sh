# shellcheck shell=bash disable=SC2034,SC2154
# Copies roles, settings and databases by dump and restore. Needs servers.sh.

# Leaves the target with only its superuser and a scratch database. SQL_ASCII keeps the bytes of names in any encoding.
empty_target() {
    server_sql target -f - <<'SQL'
SELECT 'DROP DATABASE vmproxy_cutover' FROM pg_database WHERE datname = 'vmproxy_cutover' AND datconnlimit = -2 \gexec
SELECT 'CREATE DATABASE vmproxy_cutover TEMPLATE template0 ENCODING SQL_ASCII LOCALE_PROVIDER libc LOCALE ''C'''
WHERE NOT EXISTS (SELECT FROM pg_database WHERE datname = 'vmproxy_cutover') \gexec
SQL
    maintenance_database["target"]=vmproxy_cutover
    server_sql target -f "$recipe/sql/empty-target.sql"
    target_major=$(server_sql target -c "SELECT current_setting('server_version_num')::int / 10000")
}

# Rewrites the newer pg_dump's syntax for the target. Table data passes unchanged, also if a quoted name spans lines.
adapt_dump() {
    local major
    local -a scripts=()
    for major in 18 17 16; do
        if ((target_major < major)); then scripts+=(-f "$recipe/downgrade/from-$major.sed"); fi
    done
    sed -E -e '/(^COPY |").* FROM stdin;$/,/^\\\.$/b' "${scripts[@]}"
}

copy_roles_and_settings() {
    local existing
    existing=$(server_sql target -c "SELECT format('CREATE ROLE %I;', rolname) FROM pg_roles WHERE rolname !~ '^pg_'")
    client source "${maintenance_database[source]}" pg_dumpall --roles-only | adapt_dump |
        EXISTING=$existing awk '!index("\n" ENVIRON["EXISTING"] "\n", "\n" $0 "\n")' | load vmproxy_cutover
    passwords["target"]=$password
    server_sql source -f "$recipe/sql/export-settings.sql" | load vmproxy_cutover
}

# restore_database NAME [SNAPSHOT]
restore_database() {
    client source "$1" pg_dump --create ${2:+"--snapshot=$2"} | adapt_dump |
        PGOPTIONS="$PGOPTIONS --synchronous_commit=off" load vmproxy_cutover
}

# compare_database NAME [SNAPSHOT]
compare_database() {
    local different import=
    if [[ ${2:-} ]]; then import="SET TRANSACTION SNAPSHOT '$2'"; fi
    sql source "$1" -c "BEGIN ISOLATION LEVEL REPEATABLE READ; $import" \
        -f "$recipe/sql/checksums.sql" | sort >"$work/source.checksums"
    sql target "$1" -f "$recipe/sql/checksums.sql" | sort >"$work/target.checksums"
    different=$(comm -23 "$work/source.checksums" "$work/target.checksums" | cut -d '|' -f 3- | paste -sd ,)
    [[ -z $different ]] || fail "The copy differs from the source in $different."
}
