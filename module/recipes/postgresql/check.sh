#!/bin/bash
# Names everything that cannot be copied, or else what will lengthen the pause. Changes nothing.
# shellcheck source=lib/servers.sh
. "${0%/*}/lib/servers.sh"
pause_copy_limit=${POSTGRES_PAUSE_COPY_MB:-16}
[[ $pause_copy_limit =~ ^[0-9]{1,9}$ ]] || fail "POSTGRES_PAUSE_COPY_MB must be a whole number, not '$pause_copy_limit'."

check_database() {
    sql source "$1" -v limit_mb="$pause_copy_limit" -v schema=pg_temp \
        -f "$recipe/sql/tables.sql" -f "$recipe/sql/check-database.sql"
}

# Joins the findings of one kind.
summarize() { sed -n "s/^$1|//p" <<<"$findings" | awk '{ printf "%s%s", (NR > 1 ? "; " : ""), $0 }'; }

for side in source target; do
    connect $side
    server_sql $side -c "SELECT current_setting('server_version_num')::int / 10000" | {
        read -r major
        ((major >= 15)) || fail "Version ${versions[$side]} is PostgreSQL $major. The recipe needs 15 or newer."
    }
done
"$recipe/pooler.sh" check

TARGET_FACTS=$(server_sql target -f "$recipe/sql/describe-target.sql")
export TARGET_FACTS
databases=$(list_databases source)
findings=$(
    server_sql source -v free_bytes="$(free_bytes)" -f "$recipe/sql/check-server.sql"
    for_each_database "$databases" check_database
)
# The last line is truncated for display, so the hook's output also lists the findings.
echo "$findings"
problems=$(summarize problem)
[[ -z $problems ]] || fail "Cannot copy version $VM_MIGRATE_FROM to $VM_MIGRATE_TO: $problems."
echo "$(summarize note)."
