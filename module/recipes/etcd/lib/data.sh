# shellcheck shell=bash
# Replaces etcd's data directory by renames, so that a crash at any point leaves a complete one. The state folder holds:
#   data       the directory that etcd uses
#   incoming   a restore in progress
#   previous   the directory from before a restore, until the cutover is decided
#   restored   the id of the cutover that made the last restore
#   active     exists while this version has the clients
# shellcheck disable=SC2154 # common.sh sets the options.

discard() {
    rm -rf "$state/trash"
    mv "$state/$1" "$state/trash"
}

remove_leftovers() { rm -rf "$state"/{trash,incoming,snapshot.db,snapshot.db.part}; }

recover_data() {
    if [[ ! -e $state/data && -e $state/previous ]]; then mv "$state/previous" "$state/data"; fi
}

install_incoming() {
    mkdir -p "$state/data"
    if [[ -e $state/previous ]]; then discard data; else mv "$state/data" "$state/previous"; fi
    mv "$state/incoming" "$state/data"
    sync "$state"
}

# can_revert CUTOVER_ID
can_revert() { [[ ! -e $state/active && -e $state/previous && $(readlink "$state/restored") == "$1" ]]; }

revert_data() {
    discard data
    recover_data
    sync "$state"
}

commit_data() {
    if [[ -e $state/previous ]]; then discard previous; fi
    touch "$state/active"
    sync "$state"
}

# set_data_aside ADDRESSES: prepares to join these members with an empty directory.
set_data_aside() {
    echo "$1" >"$state/join"
    sync "$state/join"
    mv -T "$state/data" "$(mktemp -d "$state/replaced-XXXXXX")"
    sync "$state"
}
