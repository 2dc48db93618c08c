#!/bin/bash
# Makes the target equal to the source, in either direction.
cd "${0%/*}" && recipe=$PWD || exit
. "$recipe/lib/cutover.sh"
. "$recipe/lib/limits.sh"
. "$recipe/lib/users.sh"
. "$recipe/lib/shadow.sh"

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
    copy_users
    precopy
    if [[ ${VM_SHADOW:-} ]]; then
        compare_key_names
        continue_precopy
    fi
else
    # Discard commands that fenced clients have left in the source's buffers. None of them was acknowledged.
    [[ ${VM_SHADOW:-} ]] || call "$source" CLIENT KILL TYPE normal
    copy_users
    if [[ ${VM_SHADOW:-} ]]; then catch_up_and_compare_totals; else catch_up_and_compare; fi
    finish_copy
    persist "$target"
    restore_settings "$target"
    # The same data can take more memory in another version.
    check_memory "$target"
fi
