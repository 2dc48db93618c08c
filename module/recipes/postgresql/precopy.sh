#!/bin/bash
# Restores a snapshot of the source beside the target's databases, compares it, and streams changes until the lag is small.
# shellcheck source=lib/servers.sh
. "${0%/*}/lib/servers.sh"
# shellcheck source=lib/teardown.sh
. "$recipe/lib/teardown.sh"
# shellcheck source=lib/changes.sh
. "$recipe/lib/changes.sh"
# shellcheck source=lib/dump.sh
. "$recipe/lib/dump.sh"

copy_template() {
    progress 0.1 "Copying database $1"
    record_template "$1" "$2"
    restore_database "$1" "$staged$2"
    compare_database "$1" "$staged$2"
}

# The slot streams exactly what its snapshot lacks. The snapshot lasts as long as the session that created the slot.
replicate_database() {
    local database=$1 copy=$staged$2 slot=vmproxy_cutover_${VM_CUTOVER_ID}_$2 snapshot session
    progress 0.2 "Waiting for open transactions before copying database $database"
    sql source "$database" -f "$recipe/sql/publish.sql"
    coproc SLOT { sql source "$database" --dbname=replication=database --file=-; }
    session=$!
    echo "CREATE_REPLICATION_SLOT $slot LOGICAL pgoutput EXPORT_SNAPSHOT;" >&"${SLOT[1]}"
    IFS='|' read -r _ _ snapshot _ <&"${SLOT[0]}"

    progress 0.2 "Copying database $database"
    restore_database "$database" "$copy" "$snapshot"
    progress 0.2 "Comparing database $database"
    compare_database "$database" "$copy" "$snapshot"
    printf '%s\n' '\quit' >&"${SLOT[1]}"
    wait "$session"

    progress 0.2 "Subscribing to database $database"
    SOURCE_PASSWORD=$password sql target "$copy" -v slot="$slot" -v host="$publisher" -v database="$database" \
        -f "$recipe/sql/subscribe.sql"
}

# Reports the lag. Slots retain WAL, so this fails if replication stays disconnected or falls too far behind.
watch_slots() {
    local slots lag connected
    slots=$(server_sql source -c "SELECT coalesce(max(pg_current_wal_lsn() - coalesce(write_lsn, confirmed_flush_lsn)), 0),
            bool_and(active)
        FROM pg_replication_slots LEFT JOIN pg_stat_replication ON pid = active_pid WHERE slot_name ~ '^vmproxy_cutover_'")
    IFS='|' read -r lag connected <<<"$slots"
    progress 0.9 'Catching up' "$lag"
    if [[ $connected == t ]]; then last_connected=$SECONDS; fi
    ((SECONDS - last_connected < 60)) || fail "Replication has been disconnected for a minute. The target's log has the cause."
    ((lag < $(free_bytes source))) ||
        fail "The lag of $lag bytes exceeds the free disk space. Switch when there are fewer writes."
}

# Sends markers until one arrives promptly.
catch_up() {
    local marker arrived=f
    until [[ $arrived == t ]]; do
        watch_slots
        marker=$(sql source "$1" -c 'CALL vmproxy_cutover.assert_replicable()' -c 'SELECT vmproxy_cutover.send_marker()')
        arrived=$(sql target "$staged$2" -c "SELECT vmproxy_cutover.await_marker($marker, '50 ms')")
        if [[ $arrived == f ]]; then
            sql target "$staged$2" -c "SELECT vmproxy_cutover.await_marker($marker, '1 s')" >/dev/null
        fi
    done
}

progress 0 'Preparing the servers'
lock_staging
connect source
connect target
# This folder tells the cleanup hook that it has work to do.
mkdir -p "$work"
sync "$state"
rm -f "$work/streamed"
teardown target
teardown source
discard target
discard source

server_sql source -v baseline=1 "${survey[@]}"
mv "$work/shared.now" "$work/shared"
list_databases source datistemplate >"$work/templates"
streamed=$(list_databases source 'NOT datistemplate')

progress 0.1 'Copying roles and settings'
save_undo_script
swap_script >"$work/swap.sql"
add_roles true
settings_script source | load
for_each_database "$(<"$work/templates")" copy_template
for_each_database "$streamed" replicate_database
# Otherwise a checkpoint could slow the pause, or a restart right after it.
server_sql target -c CHECKPOINT

last_connected=$SECONDS
for_each_database "$streamed" catch_up
server_sql source "${survey[@]}"
assert_unchanged
if [[ ${passwords[target]} != "$password" ]]; then : >"$work/uses-previous-password"; fi
echo "${maintenance_database[target]}" >"$work/maintenance"
echo "$streamed" >"$work/streamed"
