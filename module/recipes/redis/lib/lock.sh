# shellcheck shell=bash disable=SC2154
# Makes a server reject writes from all clients and scripts, by requiring more replicas than it can have. It still feeds and
# follows replication. Needs client.sh.
#
# The original min-replicas-to-write is the remainder. Twice the offset means that min-replicas-max-lag was 0.
lock_offset=1000000

is_locked() { try "$1" CONFIG GET min-replicas-to-write && ((reply[1] >= lock_offset)); }

lock_writes() {
    local required
    read_setting "$1" min-replicas-to-write && required=$setting
    ((required < lock_offset)) || return 0
    read_setting "$1" min-replicas-max-lag
    call "$1" CONFIG SET min-replicas-to-write $((required + (setting ? 1 : 2) * lock_offset))
    ((setting)) || call "$1" CONFIG SET min-replicas-max-lag 10
}

unlock_writes() {
    is_locked "$1" || return 0
    local required=${reply[1]}
    ((required < 2 * lock_offset)) || call "$1" CONFIG SET min-replicas-max-lag 0
    call "$1" CONFIG SET min-replicas-to-write $((required % lock_offset))
}

# A release with an activate hook of its own might never be unlocked.
may_lock() { [[ ${VM_ACTIVATE_HOOK-recipe/activate.sh} == *recipe/activate.sh* ]]; }
