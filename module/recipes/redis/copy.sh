#!/bin/bash
# Makes the target equal to the source, in either direction.
cd "${0%/*}" && recipe=$PWD || exit
. "$recipe/lib/cutover.sh"
. "$recipe/lib/limits.sh"
. "$recipe/lib/settings.sh"
. "$recipe/lib/users.sh"
. "$recipe/lib/target.sh"
. "$recipe/lib/shadow.sh"
. "$recipe/lib/snapshot.sh"

# Prints the number of keys without a TTL in each database. The other keys can expire at any moment.
count_keys() {
    local database
    for database in ${keyspace[$1]}; do
        [[ $database =~ ^(db[0-9]+):keys=([0-9]+),expires=([0-9]+) ]]
        ((BASH_REMATCH[2] == BASH_REMATCH[3])) || printf '%s ' "${BASH_REMATCH[1]}=$((BASH_REMATCH[2] - BASH_REMATCH[3]))"
    done
}

# A full cache can evict keys even without clients, so a difference counts only if it persists.
catch_up_and_compare() {
    local expected actual
    for _ in 1 2 3; do
        catch_up
        expected=$(count_keys "$source") actual=$(count_keys "$target")
        [[ $actual != "$expected" ]] || return 0
    done
    fail "The key counts differ: ${expected:-none }in ${label[$source]}, but ${actual:-none }in ${label[$target]}."
}

check_limits
[[ -d $work ]] || mkdir "$work"
# Each method defines precopy, continue_precopy, catch_up and finish_copy.
# shellcheck source=/dev/null
. "$recipe/lib/$method.sh"

if [[ $VM_PHASE == precopy ]]; then
    precopy
    if [[ ${VM_SHADOW:-} ]]; then
        compare_key_names
        continue_precopy
    fi
    note_copied_settings
else
    if [[ ! ${VM_SHADOW:-} ]]; then
        # Discard commands that fenced clients have left in the source's buffers. None of them was acknowledged.
        call "$source" CLIENT KILL TYPE normal
        if is_locked "$source"; then
            lock_calls=1
        else
            # The source's release cannot undo a lock, but this pause ends by itself.
            : >"$work/paused"
            try "$source" CLIENT PAUSE "$VM_MAX_PAUSE_MS" WRITE || true
        fi
    fi
    if [[ ${VM_SHADOW:-} ]]; then catch_up_and_compare_totals; else catch_up_and_compare; fi
    finish_copy
    if have_settings_changed "${lock_calls:-0}"; then
        restore_settings "$target"
        copy_settings
    fi
    copy_users
    persist "$target"
    restore_settings "$target"
    # The same data can take more memory in another version.
    check_memory "$target"
    if is_supervised "$target"; then request "$target" complete; fi
    if is_supervised "$target" && ((!${info[$target.aof_enabled]})) && is_volatile "$target"; then
        read_setting "$source" dbfilename
        # The supervisor of an earlier recipe does not know this request.
        [[ -e ${state[$source]}/$setting ]] || try_request "$target" transient || true
    fi
fi
