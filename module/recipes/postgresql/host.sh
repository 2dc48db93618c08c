#!/bin/bash
# Imports a server of the host, and exports a version to the host. Runs on the host as root, without the recipe's other files.
# usage: host.sh PHASE
# shellcheck disable=SC2153
set -euo pipefail
shopt -s inherit_errexit nullglob
umask 022
export LC_ALL=C

# The first state folder. It holds the recipe's own files, and the data of later versions.
home=/var/lib/postgresql
# Each version has a private socket in this folder, so that the hooks log in to both by the server's own local rules.
version_sockets=/var/lib/postgresql-$VM_APPLICATION.sockets
tag='# VersionManager'
changes=() warnings=() folders=() variables=() fields=()

fail() {
    echo "$*" >&2
    exit 1
}

has_systemd() { [[ -d /run/systemd/system ]]; }
reload_units() { if has_systemd; then systemctl daemon-reload; fi; }
as_user() { setpriv --reuid="$user" --regid="$(id -g "$user")" --init-groups "$@"; }

# Such paths need no quoting in configuration files, units and lists.
assert_plain() { [[ $2 =~ ^/[A-Za-z0-9_./+@=-]+$ ]] || fail "$1 is '$2'. Only a plain, absolute path is supported."; }

# Plans

quote() {
    local text=${1//\\/\\\\}
    text=${text//\"/\\\"} text=${text//$'\n'/\\n} text=${text//$'\t'/\\t}
    printf '"%s"' "${text//[[:cntrl:]]/ }"
}

join() {
    local IFS=,
    printf %s "$*"
}

list() {
    local item items=()
    for item; do items+=("$(quote "$item")"); done
    printf '[%s]' "$(join "${items[@]}")"
}

# object [NAME VALUE]...
object() {
    local items=()
    while (($#)); do
        items+=("$(quote "$1"):$(quote "$2")")
        shift 2
    done
    printf '{%s}' "$(join "${items[@]}")"
}

field() { fields+=("\"$1\":$2"); }

# Needs user, bin, data, port and socket. Without systemd, it needs cluster, or conf for a server that is not Debian's.
# shellcheck disable=SC2016
print_plan() {
    local -a run=(setpriv --reuid="$user" --regid="$(id -g "$user")" --init-groups --reset-env /bin/sh -c)
    # While a guest has the data, postmaster.pid names a process of another namespace.
    local runs='[ "/proc/$(head -n 1 "$1/postmaster.pid" 2>/dev/null)/cwd" -ef "$1" ]'
    if [[ $unit ]]; then
        field unit "$(quote "$unit")"
    else
        field stop "$(list "${run[@]}" "! $runs"' || exec "$0" stop -D "$1" -m fast -t 3600' "$bin/pg_ctl" "$data")"
        if [[ $cluster ]]; then
            field start "$(list /bin/sh -c 'pg_ctlcluster "$0" start || [ $? = 2 ]' "$cluster")"
        else
            field start "$(list "${run[@]}" "$runs"' || exec "$0" start -D "$2" -l "$1/../postgresql.log" -t 3600' \
                "$bin/pg_ctl" "$data" "$conf")"
        fi
    fi
    field ready "$(list "${run[@]}" 'exec "$0" -h "$1" -p "$2" -d postgres' "$bin/pg_isready" "$socket" "$port")"
    field variables "$(object "${variables[@]}")"
    field changes "$(list "${changes[@]}")"
    field warnings "$(list "${warnings[@]}")"
    printf '{%s}\n' "$(join "${fields[@]}")"
}

# Debian's clusters. A CLUSTER is "15/main", or empty for another kind of server.

# edit FILE SED_SCRIPT replaces the file durably. sed -i alone could leave it empty after a power cut.
edit() {
    local file
    file=$(realpath "$1")
    cp --preserve --remove-destination "$file" "$file.new"
    sed -E "$2" "$file" >"$file.new"
    sync "$file.new"
    mv "$file.new" "$file"
    sync "${file%/*}"
}

# start.conf stops every command but "stop" and pg_dropcluster. Those would take a guest's server for dead, and delete its
# postmaster.pid or its data. Without an external_pid_file they try the socket instead, and refuse.
lock_cluster() {
    [[ $1 ]] || return 0
    local folder=/etc/postgresql/$1
    [[ -s $folder/start.conf ]] || echo auto >"$folder/start.conf"
    edit "$folder/start.conf" "s/^\s*(auto|manual)\s*(#.*)?\$/disabled $tag has taken over this cluster, which was: &/"
    grep -qF "$tag" "$folder/postgresql.conf" || edit "$folder/postgresql.conf" "\$a external_pid_file = '' $tag"
}

restore_pid_file() { edit "/etc/postgresql/$1/postgresql.conf" "/^external_pid_file = '' $tag\$/d"; }

unlock_cluster() {
    [[ $1 ]] || return 0
    restore_pid_file "$1"
    edit "/etc/postgresql/$1/start.conf" "s/^disabled $tag has taken over this cluster, which was: //"
}

# The process id that a killed guest left may belong to another process of the host.
# shellcheck disable=SC2016
remove_stale_pid() {
    as_user sh -c '[ "/proc/$(head -n 1 "$0/postmaster.pid" 2>/dev/null)/cwd" -ef "$0" ] || rm -f "$0/postmaster.pid"' "$1"
}

# Import

find_server() {
    local holders parent pid program names
    if [[ ${VM_UNIT:-} ]]; then
        pid=$(systemctl show --property=MainPID --value -- "$VM_UNIT")
        ((pid)) || fail "$VM_UNIT has no running server. Name the unit of one server, such as postgresql@15-main.service."
    else
        holders=$(ss -Hltnp "sport = :$VM_PORT" | { grep -oE 'pid=[0-9]+' || true; } | cut -d = -f 2 | sort -u)
        # A new session has the server's socket for a moment.
        pid=$(for pid in $holders; do
            parent=$(awk '$1 == "PPid:" { print $2 }' "/proc/$pid/status" 2>/dev/null) || continue
            [[ -z $parent ]] || grep -qx "$parent" <<<"$holders" || echo "$pid"
        done)
        [[ $pid ]] || fail "No server listens on port $VM_PORT."
        [[ $pid != *$'\n'* ]] || fail "A second server listens on port $VM_PORT. That is not supported."
    fi
    program=$(readlink "/proc/$pid/exe") data=$(readlink "/proc/$pid/cwd") user=$(stat -c %U "/proc/$pid")
    program=${program% (deleted)} bin=${program%/*}
    [[ ! -e $data/patroni.dynamic.json && $(tr '\0' ' ' <"/proc/$pid/cmdline") != *patroni* ]] ||
        fail 'Patroni manages this server. That is not supported.'
    [[ $program == */postgres ]] || fail "Process $pid is $program, not a PostgreSQL server."
    [[ /proc/$pid/ns/pid -ef /proc/$$/ns/pid ]] || fail 'The server runs in a container or a guest. That is not supported.'
    assert_plain 'The data directory' "$data"
    [[ $home/ != "$data"/* ]] || fail "The data directory is $data. Only one below or beside $home is supported."
    { read -r _ && read -r _ && read -r _ && read -r port && read -r socket; } < <(as_user cat "$data/postmaster.pid")
    [[ $socket == /* ]] || fail 'The server needs a Unix socket in a folder. Set unix_socket_directories.'

    unit=
    if has_systemd; then
        unit=$(sed -nE '/^0::|name=systemd:/s|.*/([^/]+\.service)$|\1|p' "/proc/$pid/cgroup" | head -n 1)
        [[ $unit && $(systemctl show --property=MainPID --value -- "$unit") == "$pid" ]] ||
            fail 'The server was not started by a systemd unit of its own. Stop it, and start it with systemctl.'
    fi
    names=$(tr '\0' '\n' <"/proc/$pid/environ" | sed -nE '
        /^(PG(_OOM_.*|_GRANDPARENT_PID|DATA|PORT|LOCALEDIR|SYSCONFDIR)|LANG|LC_.*|INVOCATION_ID|JOURNAL_STREAM|SYSTEMD_.*)=/d
        /^((OLD)?PWD|PATH|HOME|USER|LOGNAME|SHELL|SHLVL|_|NOTIFY_SOCKET)=/d
        s/^(\w+)=.*/\1/p' | paste -sd ' ')
    [[ -z $names ]] || warnings+=("The server loses these variables, unless you set them with Set-AppSetting: $names.")
}

# Logs in as the hooks will.
sql() (
    unset "${!PG@}"
    export PGPASSWORD=${POSTGRES_PASSWORD:-} PGPASSFILE=/nonexistent PGCLIENTENCODING=SQL_ASCII PGCONNECT_TIMEOUT=10
    export PGOPTIONS='--search_path=pg_catalog --role=none --standard_conforming_strings=on'
    as_user "$bin/psql" -XAtqw -v ON_ERROR_STOP=1 -h "$socket" -p "$port" -U "${POSTGRES_USER:-$user}" -d postgres "$@"
)

# Prints lines of "KIND|TEXT".
describe_server() {
    sql <<'SQL'
SELECT current_setting('server_version_num')::int < 150000 AS is_old \gset
\if :is_old
    \echo 'problem|the recipe needs PostgreSQL 15 or newer'
    \quit
\endif
SELECT 'problem', message FROM (VALUES
    (pg_is_in_recovery(), 'it is a standby'),
    (current_user <> pg_get_userbyid(10), format('POSTGRES_USER must be %s, who created it', pg_get_userbyid(10))),
    (current_setting('listen_addresses') = '', 'it has no TCP port'),
    (current_setting('synchronous_standby_names') <> '', 'it has synchronous replicas')
) checks (failed, message) WHERE failed;
SELECT 'problem', format('it has the replica %s', to_json(application_name)) FROM pg_stat_replication;
SELECT 'problem', format('line %s of pg_hba.conf is invalid', line_number) FROM pg_hba_file_rules WHERE error IS NOT NULL;

SELECT 'version', v / 10000 || '.' || v % 10000 FROM CAST(current_setting('server_version_num') AS int) v;
SELECT 'superuser', current_user;
SELECT name, current_setting(name) FROM unnest('{config_file, hba_file, ident_file, unix_socket_directories, listen_addresses,
    archive_mode, archive_command, logging_collector, log_directory, log_destination}'::text[]) name;
SELECT 'certificate', setting FROM pg_settings
WHERE name ~ '^ssl_.*_(file|dir)$' AND setting <> '' AND current_setting('ssl')::bool;
SELECT 'initdb', concat_ws(' ', '--encoding=' || pg_encoding_to_char(encoding), '--lc-collate=' || datcollate,
    '--lc-ctype=' || datctype, CASE datlocprovider WHEN 'i' THEN '--locale-provider=icu --icu-locale=' || locale
        WHEN 'b' THEN '--locale-provider=builtin --builtin-locale=' || locale END,
    CASE WHEN current_setting('data_checksums')::bool THEN '--data-checksums' END,
    '--wal-segsize=' || nullif(pg_size_bytes(current_setting('wal_segment_size')) / 1048576, 16))
FROM pg_database d, to_jsonb(d) j, coalesce(j ->> 'datlocale', j ->> 'daticulocale') locale WHERE datname = 'template0';

-- The values are those of defaults.conf and start.sh.
WITH raised AS (
    SELECT name, current_setting(name) AS old, new, sourcefile ~ '/postgresql\.auto\.conf$' IS TRUE AS is_system
    FROM pg_settings JOIN (VALUES
        ('wal_level', 'logical'), ('max_replication_slots', '32'), ('max_wal_senders', '32'), ('max_worker_processes', '40'),
        ('max_logical_replication_workers', '32'), ('max_active_replication_origins', '32'),
        ('wal_retrieve_retry_interval', '500ms')
    ) defaults (name, new) USING (name)
    WHERE CASE WHEN vartype = 'enum' THEN setting <> new WHEN unit = 'ms' THEN source = 'default' ELSE setting::int < new::int END
), entries AS (
    -- A switch copies the other ALTER SYSTEM settings.
    SELECT f.name, f.setting, seqno FROM pg_file_settings f LEFT JOIN pg_settings s ON lower(s.name) = lower(f.name)
    WHERE f.sourcefile !~ '/postgresql\.auto\.conf$' OR (vartype = 'string' AND context IN ('postmaster', 'sighup'))
    UNION ALL
    SELECT name, current_setting(name), CASE source WHEN 'command line' THEN 1000000 ELSE 0 END FROM pg_settings
    WHERE source IN ('command line', 'environment variable') OR name IN ('listen_addresses', 'unix_socket_permissions')
)
(
    SELECT DISTINCT ON (lower(name)) 'setting',
        format('%s = ''%s''', name, replace(replace(replace(setting, '\', '\\'), '''', ''''''), E'\n', '\n'))
    FROM entries WHERE lower(name) NOT IN (SELECT name FROM raised)
        AND name !~* '^(data_directory|(config|hba|ident|external_pid)_file|port|unix_socket_directories)$'
    ORDER BY lower(name), seqno DESC
)
UNION ALL
SELECT 'change', format('For upgrades, %s.', string_agg(format('%s changes from %s to %s', name, old, new), '; '))
FROM raised WHERE NOT is_system HAVING count(*) > 0
UNION ALL
SELECT 'warning', format('ALTER SYSTEM keeps %s at %s. A switch may need %s.', name, old, new) FROM raised WHERE is_system
UNION ALL
SELECT 'warning', format('The edited setting %s takes effect.', name) FROM pg_file_settings WHERE error IS NOT NULL;
SQL
}

fact() { sed -n "s/^$1|//p" <<<"$facts"; }

# share WHAT FOLDER
share() {
    assert_plain "$1" "$2"
    [[ $(realpath "$2")/ != "$data"/* && ${folders[*]} != *"\"$2\""* ]] || return 0
    [[ $home/ != "$2"/* ]] || fail "$1 is $2. Use a folder of its own."
    folders+=("$(object kind Shared hostPath "$(realpath "$2")" guestPath "$2")")
    changes+=("$1 $2 is shared with every version.")
}

find_archives() {
    local word folder found=
    [[ $(fact archive_mode) != off ]] || return 0
    while read -r word; do
        folder=${word%%\%*}
        if [[ $word == *%* ]]; then folder=${folder%/*}; fi
        if [[ $folder == /?* ]] && as_user test -d "$folder" -a -w "$folder"; then
            share 'The WAL archive' "${folder%/}"
            found=1
        fi
    done < <(fact archive_command | tr -s " \t'\"<>=;&|()" '\n')
    [[ $found ]] || warnings+=("archive_command names no folder of this host. A guest can write only to shared folders and /tmp, \
and does not see the files in $home. Share what the archiver needs, and check pg_stat_archiver afterwards.")
}

find_folders() {
    local link folder file
    state=("$home" "$data")
    for link in "$data/pg_wal" "$data"/pg_tblspc/*; do
        [[ -L $link ]] || continue
        folder=$(realpath "$link")
        assert_plain "The target of $link" "$folder"
        [[ $(stat -c %U "$folder") == "$user" ]] || fail "$link leads to $folder, which does not belong to $user."
        [[ $folder == "$data"/* ]] || state+=("$folder")
        [[ $link == */pg_wal ]] || warnings+=("The tablespace in $folder is kept, but a switch to another version refuses it.")
    done
    for folder in "${state[@]:1}"; do folders+=("$(object kind State hostPath "$folder")"); done

    sockets=()
    while read -r folder; do
        assert_plain 'A socket folder' "$folder"
        folder=$(realpath "$folder")
        sockets+=("$folder")
        folders+=("$(object kind Socket hostPath "$folder/.s.PGSQL.$port")")
    done < <(fact unix_socket_directories | tr , '\n')
    folders+=("$(object kind Shared hostPath "$version_sockets" guestPath /run/postgresql-versions)")

    find_archives
    folder=$(fact log_directory)
    if [[ $(fact logging_collector) == off ]]; then
        changes+=("The server's log goes to Get-VmLog.")
    elif [[ $folder == /* ]]; then
        share 'The log folder' "${folder%/}"
    fi
    [[ $(fact log_destination) != *syslog* ]] || warnings+=("A guest cannot reach syslog. Add stderr to log_destination.")
    while read -r file; do
        if [[ $file != /* || $file == "$data"/* ]]; then
            warnings+=("Later versions do not see $file in the data directory. Give their releases a copy outside $home.")
        elif [[ $(realpath -m "$file") == @("$home"|/run|/tmp)/* ]]; then
            fail "A guest would not see $file. Move it to a folder such as /etc/ssl."
        fi
    done < <(fact certificate)
}

discover() {
    local output settings rules maps addresses major
    find_server
    facts=$(describe_server 2>&1) || fail "Cannot query the server on its socket as $user: ${facts%%$'\n'*}." \
        'If it needs another superuser or a password, set POSTGRES_USER or POSTGRES_PASSWORD with Set-AppSetting.'
    output=$(fact problem)
    [[ -z $output ]] || fail "Cannot import this server: ${output//$'\n'/; }."
    # A failed import must be able to start the server again.
    output=$(as_user "$bin/postgres" -C port -D "$data" --config-file="$(fact config_file)" 2>&1) ||
        fail "The server could not restart with its configuration: ${output%%$'\n'*}"
    mapfile -t changes < <(fact change)
    mapfile -t -O ${#warnings[@]} warnings < <(fact warning)

    major=$(fact version) major=${major%.*} cluster=
    if [[ $(fact config_file) =~ ^/etc/postgresql/($major/[-.[:alnum:]_]+)/postgresql.conf$ ]]; then
        cluster=${BASH_REMATCH[1]}
        changes+=("The cluster $cluster is disabled in start.conf, and loses its external_pid_file, until it is exported.")
    fi
    [[ $unit || $cluster ]] || fail "Without systemd, only a cluster of Debian's pg_createcluster is supported."
    find_folders

    settings=$(fact setting)
    rules=$(as_user cat "$(fact hba_file)")
    maps=$(as_user cat "$(fact ident_file)" 2>/dev/null) || true
    if grep -qE '^\s*include\w*\s+\S+\s*(#|$)|^[^#"]*[[:space:],]@' <<<"$rules"$'\n'"$maps"; then
        fail 'pg_hba.conf or pg_ident.conf includes another file. That is not supported: put its content in place.'
    fi
    if grep -qiE '^[^#]*(ldapbindpasswd|radiussecret|password=)' <<<"$rules"$'\n'"$settings"; then
        warnings+=("The configuration seems to hold a password, which the release's files will show.")
    fi
    changes+=("The release's postgresql.conf, pg_hba.conf and pg_ident.conf replace the host's files and their includes.")
    addresses=$(fact listen_addresses)
    if [[ ! $addresses =~ ^([ ,]|localhost|::1|127\.0\.0\.1)*$ ]]; then
        changes+=("The host's own clients appear as 169.254.77.1 if they connect to another address than 127.0.0.1.")
        [[ $addresses =~ \*|0\.0\.0\.0 ]] || warnings+=("listen_addresses is '$addresses', but a guest has only loopback and the \
node's address. If it listens on the latter, it is reachable at every address of the node.")
    fi
    [[ $port == 5432 && $user == postgres ]] || changes+=("Later releases need -Port tcp/$port and -User $user.")

    variables=(IMPORTED_CLUSTER "$cluster" IMPORTED_DATA "$data" IMPORTED_USER "$user" IMPORTED_BIN "$bin"
        IMPORTED_SOCKET "$socket" IMPORTED_PORT "$port")
    field version "$(quote "$(fact version)")"
    field user "$(quote "$user")"
    field ports "$(list "tcp/$port")"
    field stopTimeoutSeconds 3600
    field environment "$(object POSTGRES_BIN "$bin" PGDATA "$data")"
    field settings "$(object POSTGRES_PORT "$port" POSTGRES_USER "$(fact superuser)" POSTGRES_INITDB_ARGS "$(fact initdb)" \
        POSTGRES_HOST_SOCKETS "$(join "${sockets[@]}")")"
    field files "$(object postgresql.conf "$settings"$'\n' pg_hba.conf "$rules"$'\n' pg_ident.conf "$maps"$'\n')"
    field state "$(list "${state[@]}")"
    field folders "[$(join "${folders[@]}")]"
    print_plan
}

prepare() {
    user=$IMPORTED_USER bin=$IMPORTED_BIN socket=$IMPORTED_SOCKET port=$IMPORTED_PORT
    install -d -m 700 -o "$user" "$version_sockets"
    sync "${version_sockets%/*}"
    lock_cluster "$IMPORTED_CLUSTER"
    # This only shortens the stop.
    sql -c CHECKPOINT || true
}

revert() {
    user=$IMPORTED_USER
    remove_stale_pid "$IMPORTED_DATA"
    unlock_cluster "$IMPORTED_CLUSTER"
    reload_units
    rm -rf "$version_sockets"
}

# Export

is_imported() { [[ $VM_VERSION == "${VM_ORIGIN_VERSION:-}" && ${IMPORTED_DATA:-} ]]; }

# in_state COMMAND... runs in the first state folder, whose parents may be closed to the user.
in_state() (cd "${VM_HOST_STATE%%:*}" && as_user "$@")

# Prints the first place to which the state folder can be renamed, and which the user can reach.
choose_folder() {
    local mount candidate parent
    if as_user test -x "$VM_HOST_STATE"; then
        echo "$VM_HOST_STATE"
        return
    fi
    mount=$(findmnt --noheadings --first-only --output TARGET --target "$VM_HOST_STATE")
    for candidate in "$home/$1/$2" "$home-$1-$2" "${mount%/}/postgresql-$1-$2"; do
        parent=$candidate
        until [[ -d ${parent:=/} ]]; do parent=${parent%/*}; done
        if [[ $(findmnt --noheadings --first-only --output TARGET --target "$parent") == "$mount" ]] && as_user test -x "$parent"
        then
            echo "$candidate"
            return
        fi
    done
    fail "The data is in $VM_HOST_STATE, and no folder that $user can reach is on the same file system."
}

plan_return() {
    data=$IMPORTED_DATA bin=$IMPORTED_BIN cluster=$IMPORTED_CLUSTER unit=${VM_ORIGIN_UNIT:-}
    [[ -z $cluster || -f /etc/postgresql/$cluster/postgresql.conf ]] || fail "The configuration of cluster $cluster is gone."
    [[ $(as_user ls "$data/pg_replslot") != *vmproxy_cutover_* ]] ||
        fail 'The last switch has not removed its replication slots yet. Try again when it has.'
    changes+=("The server returns to its own configuration files, and so to its earlier wal_level. The data stays in $data.")
    variables=(EXPORTED_DATA "$data")
    # No folder moves.
    local separators=${VM_STATE//[^:]/}
    field state "[null${separators//:/,null}]"
}

plan_new_server() {
    local manifest relative major name=${VM_APPLICATION//-/_} folder file
    manifest=$(tr -d ' \n' <"$VM_PATH/../release.json")
    [[ $manifest == *'"start":["recipe/start.sh"]'* && $manifest != *'"root":"'* && $VM_STATE != *:* ]] ||
        fail 'The recipe cannot export a release with its own start command, an image or a second state folder.'
    for file in postgresql.conf pg_hba.conf pg_ident.conf recipe recipe/defaults.conf; do
        [[ ! -L $VM_PATH/$file ]] || fail "The release's $file is a link, which the recipe cannot export."
    done
    relative=${PGDATA:-$VM_STATE/data} relative=${relative#"$VM_STATE"}
    major=$(in_state head -c 8 "./$relative/PG_VERSION")
    [[ $major =~ ^[0-9]+$ ]] || fail 'The data directory has no valid PG_VERSION.'
    [[ -z $(in_state find "./$relative/pg_wal" "./$relative/pg_tblspc" -maxdepth 1 -type l) ]] ||
        fail 'The recipe cannot move a data directory with tablespaces or a separate WAL folder.'
    bin=${POSTGRES_BIN:-/usr/lib/postgresql/$major/bin}
    [[ ${POSTGRES_BIN:-} || -d $bin ]] || bin=/usr/pgsql-$major/bin
    assert_plain POSTGRES_BIN "$bin"
    [[ -x $bin/postgres ]] || fail "The host has no $bin/postgres. Install PostgreSQL $major, or set POSTGRES_BIN."

    folder=$(choose_folder "$major" "$name")
    data=$folder$relative
    assert_plain 'The data directory' "$data"
    if [[ $bin -ef /usr/lib/postgresql/$major/bin ]] && command -v pg_ctlcluster >/dev/null; then
        cluster=$major/$name conf=/etc/postgresql/$major/$name unit=postgresql@$major-$name.service
    else
        cluster='' conf=/etc/postgresql-$major-$name unit=postgresql-$major-$name.service
    fi
    [[ ! -e $conf || -e $conf/.exporting || -z $(ls -A "$conf") ]] || fail "$conf exists. Remove or rename it."
    [[ -e $conf/.exporting || ! -e /etc/systemd/system/$unit ]] || fail "The unit $unit exists. Remove or rename it."
    has_systemd || unit=

    changes+=("The server${cluster:+ becomes the cluster $cluster, and} has its data in $data and its configuration in $conf.")
    [[ $unit || $cluster ]] || warnings+=("Nothing starts the server at boot. Run 'pg_ctl start -D $conf' as $user.")
    [[ ${POSTGRES_HOST_SOCKETS:-} ]] || changes+=("The server gets a socket in $socket, with peer authentication.")
    if [[ ${IMPORTED_DATA:-} ]]; then
        changes+=("The imported server stays disabled. Its data in $IMPORTED_DATA is out of date.")
        [[ $port == 5432 || -z $cluster || -z $IMPORTED_CLUSTER ]] ||
            warnings+=("psql needs -p $port until you drop the cluster $IMPORTED_CLUSTER.")
    fi
    variables=(EXPORTED_DATA "$data" EXPORTED_BIN "$bin" EXPORTED_CLUSTER "$cluster" EXPORTED_CONF "$conf" EXPORTED_UNIT "$unit"
        EXPORTED_MAJOR "$major" EXPORTED_SOCKETS "${POSTGRES_HOST_SOCKETS:-$socket}")
    field state "$(list "$folder")"
}

plan_export() {
    local folder
    socket=${POSTGRES_HOST_SOCKETS:-/run/postgresql}
    [[ ${POSTGRES_HOST_SOCKETS:-} ]] || as_user test -w "$socket" || socket=/tmp
    while read -r folder; do assert_plain 'A socket folder' "$folder"; done <<<"${socket//,/$'\n'}"
    socket=${socket%%,*}
    if is_imported; then plan_return; else plan_new_server; fi
    print_plan
}

release_file() { if [[ -f $VM_PATH/$1 ]]; then sed '1s/^\xef\xbb\xbf//' "$VM_PATH/$1" && echo; fi; }

# The same order as in start.sh.
exported_settings() {
    local guest_path
    guest_path=$(sed -nE 's|^ *"path": "(/[A-Za-z0-9_/.-]+)",?$|\1|p' "$VM_PATH/../release.json")
    echo "listen_addresses = '*'"
    echo "include_if_exists '$EXPORTED_DATA/postgresql.conf'"
    grep '^\w' "$VM_PATH/recipe/defaults.conf"
    if ((EXPORTED_MAJOR >= 18)); then echo 'max_active_replication_origins = 32'; fi
    printf '\n# From version %s of %s. Later lines override earlier ones.\n' "$VM_VERSION" "$VM_APPLICATION"
    release_file postgresql.conf |
        sed -E "s|^(\s*include\w*\s*=?\s*')([^/])|\1release/\2|; s|([' ])${guest_path:-/app}/|\1$EXPORTED_CONF/release/|g"
    echo "data_directory = '$EXPORTED_DATA'"
    echo "hba_file = '$EXPORTED_CONF/pg_hba.conf'"
    echo "ident_file = '$EXPORTED_CONF/pg_ident.conf'"
    if [[ $EXPORTED_CLUSTER ]]; then echo "external_pid_file = '/var/run/postgresql/${EXPORTED_CLUSTER/\//-}.pid'"; fi
    echo "port = $port"
    echo "unix_socket_directories = '$EXPORTED_SOCKETS'"
}

exported_rules() {
    local method=${POSTGRES_HOST_AUTH_METHOD:-scram-sha-256} superuser=${POSTGRES_USER:-postgres}
    if [[ ${POSTGRES_HOST_SOCKETS:-} ]]; then
        release_file pg_hba.conf
        return
    fi
    echo "local all \"$superuser\" peer"
    if [[ -f $VM_PATH/pg_hba.conf ]]; then
        # The host's clients no longer appear as 169.254.77.1.
        echo "host all \"$superuser\" 127.0.0.1/32 $method"
        release_file pg_hba.conf | sed -E 's,(\s)169\.254\.(77\.[01]|0\.0)(/[0-9]+|\s+255[0-9.]+),\1127.0.0.1/32,'
    else
        echo "host all,replication all all $method"
    fi
}

exported_unit() {
    local folder
    cat <<UNIT
[Unit]
Description=PostgreSQL $EXPORTED_MAJOR ($VM_APPLICATION)
After=network.target
RequiresMountsFor=$EXPORTED_DATA

[Install]
WantedBy=multi-user.target

[Service]
Type=exec
User=$user
ExecStart=$EXPORTED_BIN/postgres -D $EXPORTED_CONF
ExecReload=/bin/kill -HUP \$MAINPID
KillMode=mixed
KillSignal=SIGINT
TimeoutStopSec=1h
Restart=on-failure
OOMScoreAdjust=-900
Environment=PG_OOM_ADJUST_FILE=/proc/self/oom_score_adj
UNIT
    for folder in ${EXPORTED_SOCKETS//,/ }; do
        echo "ExecStartPre=+/bin/sh -c 'test -d $folder || install -d -m 755 -o $user $folder'"
    done
}

prepare_export() {
    if is_imported; then return; fi
    local conf=$EXPORTED_CONF output
    mkdir -p "$conf"
    : >"$conf/.exporting"
    find "$conf" -mindepth 1 ! -name .exporting -delete
    chown root: "$conf"
    if [[ $EXPORTED_CLUSTER ]]; then
        echo disabled >"$conf/start.conf"
    elif [[ $EXPORTED_UNIT ]]; then
        exported_unit >"/etc/systemd/system/$EXPORTED_UNIT"
        sync "/etc/systemd/system/$EXPORTED_UNIT" /etc/systemd/system
    fi
    cp -RP --preserve=mode "$VM_PATH" "$conf/release"
    rm -rf "$conf/release"/{recipe,postgresql.conf,pg_hba.conf,pg_ident.conf}
    rmdir --ignore-fail-on-non-empty "$conf/release"
    exported_rules >"$conf/pg_hba.conf"
    release_file pg_ident.conf >"$conf/pg_ident.conf"
    exported_settings >"$conf/postgresql.conf"
    chmod 640 "$conf"/pg_{hba,ident}.conf
    chown -Rh "$user:" "$conf"
    sync --file-system "$conf"
    output=$(as_user "$EXPORTED_BIN/postgres" -C port -D "$conf" 2>&1) ||
        fail "The server would not start on the host: ${output%%$'\n'*}"
    reload_units
}

adopt() {
    remove_stale_pid "$EXPORTED_DATA"
    if is_imported; then
        unlock_cluster "$IMPORTED_CLUSTER"
    elif [[ $EXPORTED_CLUSTER ]]; then
        edit "$EXPORTED_CONF/start.conf" 's/^disabled$/auto/'
    fi
}

revert_export() {
    if is_imported; then
        lock_cluster "$IMPORTED_CLUSTER"
    elif [[ -e $EXPORTED_CONF/.exporting ]]; then
        if [[ $EXPORTED_UNIT && -z $EXPORTED_CLUSTER ]]; then rm -f "/etc/systemd/system/$EXPORTED_UNIT"; fi
        find "$EXPORTED_CONF" -mindepth 1 ! -name .exporting -delete
        rm -r "$EXPORTED_CONF"
        sync --file-system /etc
    fi
    reload_units
}

retire_imported_server() {
    local folder=/etc/systemd/system/${VM_ORIGIN_UNIT:-}.d
    if [[ -f /etc/postgresql/$IMPORTED_CLUSTER/postgresql.conf ]]; then
        restore_pid_file "$IMPORTED_CLUSTER"
        edit "/etc/postgresql/$IMPORTED_CLUSTER/start.conf" "s/^disabled $tag.*/disabled # Its data is out of date./"
    elif [[ ${VM_ORIGIN_UNIT:-} && -z $IMPORTED_CLUSTER ]]; then
        mkdir -p "$folder"
        printf '# Its data is out of date.\n[Unit]\nConditionPathExists=!/\n' >"$folder/out-of-date.conf"
        sync --file-system "$folder"
    fi
}

finish_export() {
    if ! is_imported; then
        if [[ ${IMPORTED_DATA:-} ]]; then retire_imported_server; fi
        if [[ $EXPORTED_CLUSTER ]]; then
            # Keeps apt from removing the programs as unused.
            /usr/share/postgresql-common/pg_updateaptconfig
        elif [[ $EXPORTED_UNIT ]]; then
            systemctl enable "$EXPORTED_UNIT"
        fi
        rm -f "$EXPORTED_CONF/.exporting"
    fi
    reload_units
    # The folder itself is still granted.
    rm -rf "${version_sockets:?}"/*
}

case ${1:-} in
    discover | prepare | revert) "$1" ;;
    plan-export | prepare-export | adopt | revert-export | finish-export)
        user=$(id -un -- "${VM_USER%%:*}") port=${POSTGRES_PORT:-5432}
        [[ $user != root && $port =~ ^[0-9]+$ ]] || fail "The release's user is root, or POSTGRES_PORT is not a number."
        "${1/-/_}"
        ;;
    *) fail "Unknown phase '${1:-}'." ;;
esac
