# shellcheck shell=bash disable=SC2154
# Verifies the copy in a shadow. Its source keeps changing, so the two servers are never equal. Needs cutover.sh and a method.
# Files of keys have one quoted name per line, which is also the client's input syntax.

# scan_keys SERVER DATABASE
scan_keys() {
    local -a options=()
    [[ $("$cli" --help 2>&1) != *--count* ]] || options=(--count 1000)
    run_cli "$1" -n "$2" --no-raw --scan "${options[@]}" | sort -u -T "$work" >"$work/keys-$1" ||
        fail "Cannot list the keys of ${label[$1]}."
}

# keep_suspects SERVER DATABASE 0|1: keeps the suspects for which EXISTS returns that number.
keep_suspects() {
    sed 's/^/EXISTS /' "$work/suspects" | run_cli "$1" -n "$2" --raw | paste -d ' ' - "$work/suspects" |
        awk -v wanted="$3" '!/^[01] / { exit 1 } $1 == wanted { print substr($0, 3) }' >"$work/suspects.new" ||
        fail "Cannot look up keys in ${label[$1]}."
    mv "$work/suspects.new" "$work/suspects"
}

# A scan can take longer than the servers' idle timeout.
connect_and_catch_up() {
    connect "$source"
    connect "$target"
    catch_up
}

# A key that the target lacks may have been deleted a moment ago, and even created again. It counts as lost only if, many times
# in a row, the source has it and the target lacks it after catching up.
compare_database() {
    local round
    scan_keys "$source" "$1"
    connect_and_catch_up
    scan_keys "$target" "$1"
    comm -23 "$work/keys-$source" "$work/keys-$target" >"$work/suspects"
    rm "$work"/keys-*
    for ((round = 0; round < 30; round++)); do
        [[ -s $work/suspects ]] || return 0
        keep_suspects "$source" "$1" 1
        connect_and_catch_up
        keep_suspects "$target" "$1" 0
        # A sample of the survivors is enough to prove a loss.
        ((round < 2)) || sed -i 1000q "$work/suspects"
    done
    [[ ! -s $work/suspects ]] ||
        fail "Keys of database $1 are missing in ${label[$target]}, such as $(head -n 1 "$work/suspects" | cut -c -200)."
}

compare_key_names() {
    local entry
    cli=$(find_program cli)
    echo '{"message":"comparing the keys"}'
    read_info "$source"
    for entry in ${keyspace[$source]}; do
        entry=${entry%%:*}
        compare_database "${entry#db}"
    done
    connect_and_catch_up
}

# Sets $total to the number of a server's keys without a TTL.
count_total() {
    local entry
    total=0
    for entry in ${keyspace[$1]}; do
        [[ $entry =~ :keys=([0-9]+),expires=([0-9]+) ]]
        total=$((total + BASH_REMATCH[1] - BASH_REMATCH[2]))
    done
}

# Sets $changes to a counter that grows with each key that the source adds or removes, and $saves to one of its resets.
count_changes() {
    read_info "$source"
    changes=$((${info[$source.rdb_changes_since_last_save]} + ${info[$source.evicted_keys]}))
    saves="${info[$source.rdb_last_save_time]} ${info[$source.rdb_saves]:-} ${info[$source.rdb_bgsave_in_progress]}"
}

# The totals may differ by as many keys as the source has changed meanwhile.
catch_up_and_compare_totals() {
    local total changes saves expected earlier_changes earlier_saves
    for _ in 1 2 3; do
        count_changes
        count_total "$source"
        expected=$total earlier_changes=$changes earlier_saves=$saves
        catch_up
        count_total "$target"
        count_changes
        changes=$((changes - earlier_changes))
        if [[ $saves != "$earlier_saves" ]] || ((total >= expected - changes && total <= expected + changes)); then return; fi
    done
    fail "The key counts differ: $expected in ${label[$source]}, but $total in ${label[$target]}."
}
