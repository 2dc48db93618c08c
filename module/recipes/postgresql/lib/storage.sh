# shellcheck shell=bash disable=SC2154
# Keeps the server's files in the state folders. Whatever a guest writes elsewhere is in memory, and is lost at a restart.
IFS=: read -ra state_folders <<<"$VM_STATE"

# assert_durable WHAT PATH
assert_durable() {
    local folder path
    path=$(realpath -m "$2")
    for folder in "${state_folders[@]}"; do
        if [[ $path/ == "$(realpath -m "$folder")"/* ]]; then return; fi
    done
    fail "$1 ($path) is outside the state folders ($VM_STATE), so a restart would lose its writes." \
        "Move it into one of them, or add a folder with -State."
}

# Prints a setting as the server will have it, given its arguments.
configured() { "$bin/postgres" -C "$1" -D "$data" --config-file="$sockets/postgresql.conf" "${arguments[@]}"; }

check_storage() {
    local directory tablespace
    directory=$(configured data_directory)
    assert_durable data_directory "$directory"
    [[ $directory -ef $data ]] ||
        fail "data_directory is $directory, but the recipe uses $data. Remove data_directory, or set PGDATA to the same folder."
    assert_durable 'The WAL folder' "$data/pg_wal"
    for tablespace in "$data"/pg_tblspc/*; do assert_durable 'A tablespace' "$tablespace"; done
}

# Runs a command so that its writes outside the state folders fail. That covers what can be set while the server runs, such as
# archive_command and the location of a new tablespace. A release with its own start command has no read-only root.
exec_confined() {
    local archives logs
    local -a scratch
    logs=$(configured log_directory)
    if grep -qE '^(\S+ ){4}/ ro,' /proc/self/mountinfo; then
        # The server would not start without a folder for its log.
        if [[ $logs == /* ]] && ! { mkdir -p "$logs" 2>/dev/null && [[ -w $logs ]]; }; then
            echo "log_directory ($logs) is not a shared folder, so the server uses $sockets/log." >&2
            exec "$@" --log-directory="$sockets/log"
        fi
        exec "$@"
    fi
    IFS=: read -ra scratch <<<"${POSTGRES_SCRATCH_FOLDERS:-}"
    if [[ ${scratch[*]} == / ]]; then exec "$@"; fi
    archives=$(configured archive_mode)
    if [[ $logs == /* ]]; then scratch+=("$logs"); fi
    if [[ $archives == off ]]; then scratch+=(/tmp); else export TMPDIR=$sockets; fi
    mkdir -p "${scratch[@]}" 2>/dev/null || true

    local -a confine=(perl "$recipe/lib/confine.pl" "${state_folders[@]}" "${scratch[@]}" "${socket_folders[@]}" /dev /proc --)
    if "${confine[@]}" true; then exec "${confine[@]}" "$@"; fi
    [[ $archives == off ]] || fail "archive_mode is $archives, but without Perl and Landlock the recipe cannot keep the archive" \
        "out of the guest's memory. If it goes over the network or into a state folder, set POSTGRES_SCRATCH_FOLDERS to /."
    exec "$@"
}
