#!/bin/bash
# Names everything that cannot be copied, or else what will differ and what will lengthen the pause. Leaves no change.
# shellcheck source=lib/servers.sh
. "${0%/*}/lib/servers.sh"
# shellcheck source=lib/teardown.sh
. "$recipe/lib/teardown.sh"
# shellcheck source=lib/dump.sh
. "$recipe/lib/dump.sh"
# shellcheck source=lib/trial.sh
. "$recipe/lib/trial.sh"
pause_copy_limit=${POSTGRES_PAUSE_COPY_MB:-16}
[[ $pause_copy_limit =~ ^[0-9]{1,9}$ ]] || fail "POSTGRES_PAUSE_COPY_MB must be a whole number, not '$pause_copy_limit'."

check_database() {
    sql source "$1" -v limit_mb="$pause_copy_limit" -v schema=pg_temp \
        -f "$recipe/sql/tables.sql" -f "$recipe/sql/check-database.sql"
}

# The description holds secrets, and can be too long for an argument.
compare_settings() {
    local side
    for side in source target; do
        printf 'SELECT '
        plain_sql $side "${maintenance_database[$side]}" -f "$recipe/sql/describe-settings.sql"
        printf ' AS %s \\gset\n' $side
    done | server_sql source -v accepted="${POSTGRES_ACCEPT_CHANGES:-}" -v initdb="${POSTGRES_INITDB_ARGS:-}" \
        -v from="$VM_MIGRATE_FROM" -v to="$VM_MIGRATE_TO" -v direction="$VM_DIRECTION" -v ip6="${VM_ADDRESS6:-}" \
        -f - -f "$recipe/sql/compare-access.sql" -f "$recipe/sql/compare-settings.sql"
}

# Joins the findings of one kind.
summarize() { sed -n "s/^$1|//p" <<<"$findings" | awk '{ printf "%s%s", (NR > 1 ? "; " : ""), $0 }'; }

lock_staging
for side in source target; do
    connect $side
    ((majors[$side] >= 15)) || fail "Version ${versions[$side]} is PostgreSQL ${majors[$side]}. The recipe needs 15 or newer."
done
"$recipe/pooler.sh" check

TARGET_FACTS=$(server_sql target -f "$recipe/sql/describe-target.sql")
export TARGET_FACTS
databases=$(list_databases source)
findings=$(
    server_sql source -v free_bytes="$(free_bytes target)" -f "$recipe/sql/check-server.sql"
    compare_settings
    for_each_database "$databases" check_database
)
# The last line is truncated for display, so the hook's output also lists the findings.
echo "${findings//$'\n'warning|/$'\n'warning: }"
problems=$(summarize problem)
[[ -z $problems ]] || fail "Cannot copy version $VM_MIGRATE_FROM to $VM_MIGRATE_TO: $problems."
try_definitions "$databases"
echo "$(summarize note)."
