#!/bin/bash
# Imports a server of the host, and exports a version to one. The daemon runs this text as root, without the recipe's other files.
# shellcheck disable=SC2016 # Some strings are scripts.
set -euo pipefail
shopt -s inherit_errexit
export LC_ALL=C
umask 077

# What differs between a host and a guest, passwords, and aliases of other settings.
own_settings='^(dir|port|bind|protected-mode|aclfile|pidfile|logfile|unixsocket|daemonize|supervised|requirepass|user|replicaof'
own_settings+='|.*slave.*|.*ziplist.*|.*_.*|lua-time-limit|commandlog-(execution-slower-than|slow-execution-max-len)'
own_settings+='|primary(auth|user))$'
recipe_files=(control cutover previous carried-settings declared-users imported import-refused users.acl)
# Without a unit to hold back, an unknown directive keeps an init script from starting a second server on the data.
guard='taken-over-by-versionmanager "This server must not start. See Export-AppVersion."'

# Commands of a plan. $1 is the port. A server sleeps in epoll only when it has loaded its data.
find_server='pid=$(ss -Hltnp "sport = :$1" | sed -nE "s/.*\"(redis|valkey)-server\",pid=([0-9]+).*/\2/p" | head -n 1)'
stop_script=$find_server'; [ -z "$pid" ] || { kill "$pid"; while [ -e "/proc/$pid/cwd" ]; do sleep 0.01; done; }'
start_script=$find_server'; [ -z "$pid" ] || exit 0; shift; umask 007; exec env -i "$@"'
ready_script=$find_server'; grep -qsE "epoll|ep_poll" "/proc/$pid/wchan" || exit; shift; [ $# = 0 ] || exec "$@"'
# $1 is the data folder, and $2 the snapshot's name. See lib/snapshot.sh.
discard_script='cd "$1" && if [ -e transient-snapshot ]; then rm -f -- "$2" transient-snapshot && sync .; fi'

declare -A live=() base=() stated=() plan=()
directives=() changes=() warnings=() unit=''

fail() {
    echo "$*" >&2
    exit 1
}

json() {
    local text=${1//\\/\\\\}
    text=${text//\"/\\\"} && text=${text//$'\n'/\\n} && text=${text//$'\t'/\\t}
    printf '"%s"' "${text//[$'\1'-$'\37']/ }"
}

json_list() {
    local item items=
    for item; do items+=,$(json "$item"); done
    echo "[${items#,}]"
}

# json_object NAME VALUE...
json_object() {
    local items=
    while (($#)); do items+=,$(json "$1"):$(json "$2") && shift 2; done
    echo "{${items#,}}"
}

print_plan() {
    local name fields=
    [[ ! $unit ]] || plan[unit]=$(json "$unit")
    plan[changes]=$(json_list "${changes[@]}") plan[warnings]=$(json_list "${warnings[@]}")
    for name in "${!plan[@]}"; do fields+=",\"$name\":${plan[$name]}"; done
    echo "{${fields#,}}"
}

unquote() {
    case $1 in
        \'*\') set -- "${1:1:-1}" && printf %s "${1//\\\'/\'}" ;;
        \"*\") printf %b "$(sed -E 's/\\(["'\''])|(\\.)/\1\2/g' <<<"${1:1:-1}")" ;;
        *) printf %s "$1" ;;
    esac
}

# Such paths need no quoting in a unit, a configuration file or VM_STATE.
require_plain() {
    local path
    for path; do [[ $path =~ ^/[[:alnum:]_./+@-]+$ ]] || fail "'$path' must be an absolute path without special characters."; done
}

find_pid() { sh -c "$find_server"'; echo "$pid"' find "$1"; }

has_systemd() { [[ -d /run/systemd/system ]]; }

# use_account USER[:GROUP]: "${as_user[@]}" then runs a command as the server's user.
use_account() {
    owner=${1%%:*} group=${1#*:}
    id -- "$owner" >/dev/null 2>&1 || fail "The host has no user '$owner'."
    [[ $1 == *:* ]] || group=$(id -gn -- "$owner")
    as_user=("$(command -v setpriv)" --reuid "$owner" --regid "$group" --init-groups)
}

# on_file PATH COMMAND...: a guest can plant links in the data folder, so root does nothing there.
on_file() { if [[ $1 == "$data"/* ]]; then "${as_user[@]}" "${@:2}"; else "${@:2}"; fi; }

read_file() { on_file "$1" cat -- "$1"; }

# replace_file PATH TEXT: keeps the file's owner and mode.
replace_file() {
    on_file "$1" sh -ec 'file=$(realpath "$0"); cp -p --remove-destination "$file" "$file.new"; cat >"$file.new"
        sync "$file.new"; mv "$file.new" "$file"; sync "${file%/*}"' "$1" <<<"$2"
}

# set_guard on|off
set_guard() {
    local text
    [[ ${ORIGIN_GUARDED:-} && -e $ORIGIN_CONFIG ]] || return 0
    local data=$ORIGIN_DATA
    text=$(read_file "$ORIGIN_CONFIG")
    text=${text//$'\n'"$guard"/}
    [[ $1 == off ]] || text+=$'\n'$guard
    replace_file "$ORIGIN_CONFIG" "$text"
}

# Adds a file and its includes to $directives (all lines) and $stated (last value by name).
read_config() {
    local name value included text
    ((${2:-0} < 16)) || fail "$1 includes itself."
    text=$(read_file "$1") || fail "Cannot read the configuration file $1."
    while read -r name value; do
        name=${name,,}
        case $name in
            '' | "${guard%% *}") ;;
            include)
                while read -r included; do
                    read_config "$included" $((${2:-0} + 1))
                done < <(compgen -G "$(unquote "$value")" | sort)
                ;;
            *) directives+=("$name $value") && stated[$name]=$value ;;
        esac
    done < <(sed -E '1s/^\xef\xbb\xbf//; /^\s*(#|$)/d; s/\s+$//' <<<"$text")
}

list_directives() { printf '%s\n' "${directives[@]}" | sed -nE "/^($1) /p"; }

client() { timeout 10 "${as_user[@]}" "${program%-server}-cli" -e "$@" </dev/null; }

ask() (
    unset REDISCLI_AUTH VALKEYCLI_AUTH
    [[ ! $password ]] || export REDISCLI_AUTH=$password
    client -p "$port" ${password:+--user "${REDIS_USER:-default}"} "$@"
)

info() { sed -nE "s/^($1):(.*)\r$/\2/p" <<<"$info" | tail -n 1; }

# Prints a line of a name and a quoted value for each setting in a response to CONFIG GET.
parse_settings() { grep -oE '"([^"\\]|\\.)*"' | paste -d ' ' - - | sed -nE 's/^"([a-z0-9_-]+)" /\1 /p'; }

value() { unquote "${live[$1]:-}"; }

# Sets $info, $live and $users, and refuses a server that cannot be handed over.
read_server() {
    local name text
    info=$(ask INFO 2>&1) || true
    [[ $info == *'# Server'* && $info != *'AUTH failed'* ]] ||
        fail "Cannot use the server at port $port: ${info%%$'\n'*}. Set REDIS_PASSWORD, and REDIS_USER for an ACL user with all" \
            "permissions, with Set-AppSetting. TLS is not supported."
    case $(info 'redis_mode|server_mode') in
        sentinel) fail "Sentinel is not supported." ;;
        cluster) fail "Redis Cluster is not supported." ;;
    esac
    [[ $(info role) == master && ! ${stated[replicaof]:-}${stated[slaveof]:-} ]] ||
        fail "Replicas are not supported, and the server is one or is configured as one."
    [[ $(info connected_slaves) == 0 ]] || fail "Replicas are not supported, and the server has some. Detach them first."
    [[ $(info loading) == 0 ]] || fail "The server is still loading its data."
    version=$(info valkey_version) && version=${version:-$(info redis_version)}
    [[ $version =~ ^([7-9]|[1-9][0-9]+)\. ]] || fail "Redis $version is not supported. It must be 7.0 or newer."
    text=$(sed -nE '/^module:name=(lua|vectorset),/d; s/^module:name=([^,]*).*/\1/p' <<<"$info")
    text=${text:-${stated[loadmodule]:-}}
    [[ ! $text ]] || fail "Modules are not supported, and the server has one: $text"
    [[ $("${as_user[@]}" "$program" --version) == *" v=$version "* ]] ||
        fail "The server runs version $version, but the host's $program is another one. Restart the server first."
    text=$(ask --csv CONFIG GET '*' 2>&1) || fail "The command CONFIG is needed, but rename-command or an ACL rule hides it."
    users=$(ask ACL LIST 2>&1) || fail "The command ACL is needed, but rename-command or an ACL rule hides it."
    while read -r name text; do live[$name]=$text; done < <(parse_settings <<<"$text")
    [[ $(value tls-port) =~ ^0?$ ]] || fail "TLS is not supported, and the server has a tls-port."
    [[ $(value min-replicas-to-write) == 0 ]] || fail "Replicas are not supported, and the server has min-replicas-to-write."
    [[ $(value appendonly) == yes || $(value shutdown-on-sigterm) != *nosave* ]] ||
        fail "With 'shutdown-on-sigterm nosave', the stop would lose keys. Run CONFIG SET shutdown-on-sigterm default."
}

is_volatile() { [[ $(value appendonly) == no && ! $(value save) ]]; }

# probe CONFIG: sets $base and $base_users to what that text results in, by starting an empty server without a port.
probe() {
    local text name
    text=$("${as_user[@]}" bash -ec 'folder=$(mktemp -d) && cd "$folder"
        trap "kill -KILL \$! 2>/dev/null || true; rm -rf $folder" EXIT
        "$0-server" - --port 0 --unixsocket s --user vm-probe on nopass "~*" +@all <&0 >log 2>&1 &
        disown
        ask() { timeout 10 "$0-cli" -e -s s --user vm-probe --pass none --no-auth-warning "$@"; }
        until [[ -S s ]] && ask --csv CONFIG GET "*" 2>/dev/null >settings; do
            kill -0 $! 2>/dev/null && ((SECONDS < 60)) || { tail -n 1 log; exit 1; }
            sleep 0.02
        done
        cat settings && ask ACL LIST' "${program%-server}" <<<"$1") || fail "The configuration would not start a server: $text"
    base_users=$(sed '1d; /^user vm-probe /d' <<<"$text")
    while read -r name text; do base[$name]=$text; done < <(head -n 1 <<<"$text" | parse_settings)
}

# shellcheck disable=SC2046,SC2183 # These settings take several arguments.
print_setting() {
    case $1:${live[$1]} in
        save:\"[0-9]*) echo 'save ""' && printf 'save %s %s\n' $(value save) ;;
        client-output-buffer-limit:*) printf 'client-output-buffer-limit %s %s %s %s\n' $(value "$1") ;;
        bind:* | oom-score-adj-values:* | *-percentiles:\"[0-9]* | shutdown-on-sig*) echo "$1 $(value "$1")" ;;
        *) if [[ ${live[$1]} =~ ^\"([[:alnum:]._-]+)\"$ ]]; then echo "$1 ${BASH_REMATCH[1]}"; else echo "$1 ${live[$1]}"; fi ;;
    esac
}

list_settings() { printf '%s\n' "${!live[@]}" | sed -E "/$own_settings/d" | sort; }

# Prints the present settings that the configuration states, that are not the program's defaults, or that concern durability.
print_config() {
    local name
    probe ''
    for name in $(list_settings); do
        [[ ${live[$name]} == "${base[$name]:-}" && ! ${stated[$name]:-} && ! $name =~ ^(append(only|fsync)|save)$ ]] ||
            print_setting "$name"
    done
    list_directives 'rename-command|ignore-warnings'
}

# find_changes [SETTING...]: sets $changed to the settings that $config would not restore, and $acl_file to where users must go.
find_changes() {
    local name text acl
    acl=$(unquote "${stated[aclfile]:-}") changed=() acl_file=
    [[ ! $acl || $acl == /* ]] || acl=$data/$acl
    text=$(list_directives '\S+' | sed -E '/^(dir|logfile|pidfile|unixsocket|daemonize|supervised|aclfile) /d')
    [[ ! $acl ]] || text=$(sed '/^requirepass /d' <<<"$text" && read_file "$acl")
    probe "$text"
    for name in $(list_settings) "$@"; do [[ ${live[$name]} == "${base[$name]:-}" ]] || changed+=("$name"); done
    ((${#changed[@]} == 0)) || changes+=("Settings that were changed at run time are added to $config: ${changed[*]}.")
    [[ ${users// sanitize-payload/} != "${base_users// sanitize-payload/}" ]] || return 0
    acl_file=${acl:-$config}
    [[ $acl || $(list_directives user | wc -l) == $(read_file "$config" | grep -ciE '^\s*user\s') ]] ||
        fail "ACL users were changed at run time, but a file that $config includes declares users. Move them to $config."
    changes+=("ACL users or passwords were changed at run time, and are saved in $acl_file.")
}

save_changes() {
    local name text
    find_changes "$@"
    [[ ! $acl_file || $acl_file == "$config" ]] || replace_file "$acl_file" "$users"
    [[ ${changed[*]} || $acl_file == "$config" ]] || return 0
    text=$(read_file "$config")
    text=${text//$'\n'"$guard"/}
    [[ $acl_file != "$config" ]] || text=$(sed -E 's/^\s*user\s/# &/I' <<<"$text")
    text+=$'\n\n# Changed at run time.'
    for name in "${changed[@]}"; do text+=$'\n'$(print_setting "$name"); done
    [[ $acl_file != "$config" ]] || text+=$'\n'$users
    [[ ! ${ORIGIN_GUARDED:-} ]] || text+=$'\n'$guard
    replace_file "$config" "$text"
}

# plan_service [OPTION...]: adds the commands that a host without a unit needs.
plan_service() {
    plan[ready]=$(json_list sh -c "$ready_script" ready "$port")
    [[ ! $unit ]] || return 0
    plan[stop]=$(json_list sh -c "$stop_script" stop "$port")
    plan[start]=$(json_list sh -c "$start_script" start "$port" "${as_user[@]}" "$program" "$config" --daemonize yes \
        --supervised no --dir "$data" --port "$port" ${socket:+--unixsocket "$socket"} "$@")
}

# Prints the name of the socket's folder in /run, if that belongs to the server alone.
runtime_folder() { [[ ! $socket =~ ^/run/((redis|valkey)[^/]*)/[^/]+$ ]] || echo "${BASH_REMATCH[1]}"; }

make_runtime_folder() { [[ ! $(runtime_folder) ]] || install -d -o "$owner" -g "$group" -m 2755 "${socket%/*}"; }

remove_recipe_files() {
    local name
    for name in "${recipe_files[@]}"; do
        [[ $data/$name == "${ORIGIN_ACL:-}" ]] || "${as_user[@]}" rm -rf -- "${data:?}/$name"
    done
}

# Sets $pid, $unit and $port, and what else the process tells.
find_process() {
    local listeners address
    if [[ ${VM_UNIT:-} ]]; then
        has_systemd || fail "The host has no systemd. Name the server with -Port."
        pid=$(systemctl show --property MainPID --value -- "$VM_UNIT")
        ((pid)) || fail "$VM_UNIT is not running."
    else
        pid=$(find_pid "$VM_PORT")
        [[ $pid ]] || fail "No redis-server or valkey-server listens on port $VM_PORT. Sentinel is not supported."
    fi
    [[ $(<"/proc/$pid/comm") =~ ^(redis|valkey)-server$ ]] ||
        fail "The unit runs $(<"/proc/$pid/comm"), not redis-server or valkey-server. Sentinel is not supported."
    program=$(readlink "/proc/$pid/exe") && program=${program%/*}/$(<"/proc/$pid/comm")
    data=$(readlink "/proc/$pid/cwd")
    if has_systemd; then
        unit=$(sed -nE 's,^0::/system\.slice/(.*/)?([^/]+\.service)$,\2,p' "/proc/$pid/cgroup")
        [[ ! ${VM_UNIT:-} ]] || unit=$(systemctl show --property Id --value -- "$VM_UNIT")
        [[ ! $unit || $(systemctl show --property MainPID --value -- "$unit") == "$pid" ]] || unit=
    fi
    account=$(stat -c %U:%G "/proc/$pid")
    use_account "$account"
    [[ $group != "$(id -gn -- "$owner")" ]] || account=$owner
    listeners=$(ss -Hltnp | awk -v pid="pid=$pid," 'index($0, pid) { print $4 }')
    [[ $listeners ]] || fail "The server has no TCP port, which the recipe needs."
    port=${VM_PORT:-$(awk -F : '{ print $NF }' <<<"$listeners" | sort -n | head -n 1)}
    for address in $listeners; do
        [[ ${address%:*} =~ ^(127\.0\.0\.1|0\.0\.0\.0|\*|\[::1?\])$ ]] ||
            fail "The server listens on ${address%:*}, but a guest serves either 127.0.0.1 or every address of its node." \
                "Restrict the port in the host's firewall, and then run CONFIG SET bind '* -::*'."
    done
}

# The server names its configuration only to a client that has the password from it.
find_password() {
    local file files=(/etc/{redis,valkey}/*.conf /etc/{redis,valkey}.conf)
    password=${REDIS_PASSWORD:-}
    [[ ! $password && $(ask PING 2>&1) != PONG ]] || return 0
    [[ ! $unit ]] || mapfile -t files < <(systemctl show --property ExecStart -- "$unit" | grep -oE '/[^ ]+\.conf')
    for file in "${files[@]}"; do
        [[ -f $file ]] || continue
        directives=() stated=()
        read_config "$file"
        [[ $unit || $(unquote "${stated[port]:-6379}") == "$port" ]] || continue
        file=$(unquote "${stated[aclfile]:-}")
        password=$({ list_directives user && read_file "${file:-/dev/null}"; } |
            sed -nE "s/^user ${REDIS_USER:-default} (.* )?>([^ ]+).*/\2/p")
        password=${password:-$(unquote "${stated[requirepass]:-}")}
        [[ $(ask PING 2>&1) != PONG ]] || break
    done
    directives=() stated=()
}

check_folder() {
    local name process
    for name in "${recipe_files[@]}"; do
        [[ ! -e $data/$name || $data/$name == "$(value aclfile)" ]] ||
            fail "The recipe needs the name $data/$name for itself. Move that file away."
    done
    for process in /proc/[0-9]*; do
        [[ $process/cwd -ef $data && $(cat "$process/comm" 2>/dev/null) =~ ^(redis|valkey)-server$ ]] || continue
        [[ $process == "/proc/$pid" || $(cut -d ' ' -f 4 "$process/stat") == "$pid" ]] ||
            fail "Another server, process ${process##*/}, also uses $data. Give each one a 'dir' of its own."
    done
    [[ $data =~ ^/[^/]+/. || $data == /data ]] || fail "The server's 'dir' is $data, but it needs a folder of its own."
    "${as_user[@]}" test -w "$data" || fail "The server cannot save its keys, because $owner cannot write to $data."
    [[ $(info rdb_last_bgsave_status) == ok ]] || fail "The server's last snapshot failed. Fix that first, and run BGSAVE."
}

fingerprint() { { echo "$users" && for name in $(list_settings) bind; do echo "${live[$name]}"; done; } | sha256sum; }

discover() {
    local bind text private hash options settings=(REDIS_BIND exact) secrets=()
    local secret_line='^(\S*(pass|auth|secret)|rename-command\s+\S+)\s+["'\'']?[^"'\'']'
    find_process
    find_password
    read_server
    config=$(info config_file)
    [[ $config ]] || fail "The server was started without a configuration file, so it could not be started again."
    read_config "$config"
    read_server
    socket=$(value unixsocket)
    require_plain "$data" "$program" ${socket:+"$socket"}
    [[ ! $socket ]] || socket=$(realpath -m "${socket%/*}")/${socket##*/}
    check_folder
    find_changes bind protected-mode

    bind=$(value bind)
    [[ " $bind " =~ \ -?(127\.0\.0\.1|0\.0\.0\.0|\*|localhost)\  ]] || fail "The server needs IPv4, but has 'bind $bind'."
    if [[ $(value protected-mode) == yes && $(grep '^user default ' <<<"$users") == *' nopass '* ]]; then
        [[ $bind != *[*]* && $bind != *0.0.0.0* ]] || bind='127.0.0.1 -::1'
        changes+=("'bind $bind' takes the place of protected mode, which would keep a newer version from copying the data.")
    fi
    [[ ! $password || ${REDIS_USER:-default} != default || $(grep '^user default ' <<<"$users") != *' nopass '* ]] ||
        fail "REDIS_PASSWORD is set, but the server has no password. Remove that setting."

    text=$(print_config)
    private=$(sed -nE "/$secret_line/p" <<<"$text" && echo "$users")
    # The recipe declares this user itself, so that REDIS_PASSWORD can change it.
    hash=$(printf %s "$password" | sha256sum) && hash=${password:+#${hash%% *}}
    [[ ${REDIS_USER:-default} != default ]] ||
        private=$(sed -E "/^user default on( sanitize-payload)? ${hash:-nopass}( sanitize-payload)? ~\* &\*( alldbs)? \+@all$/d" \
            <<<"$private")
    [[ ! $password ]] || secrets+=(REDIS_PASSWORD "$password")
    [[ ! $private${REDIS_SECRET_CONFIG:-} ]] || secrets+=(REDIS_SECRET_CONFIG "${private:-# no secret directives}")
    [[ ! $socket${REDIS_SOCKET:-} ]] || settings+=(REDIS_SOCKET "$socket")
    options="-Recipe redis -User $account -Port tcp/$port"
    plan[files]=$(json_object redis.conf "# The settings of the imported server. For a later version, copy this file and use
# New-AppRelease $options
port $port
bind $bind
protected-mode $(value protected-mode)
$(sed -E "/$secret_line/d" <<<"$text")
")

    changes+=("The server keeps its data in $data, with 'appendonly $(value appendonly)', 'appendfsync $(value appendfsync)' and \
'save ${live[save]}'. The recipe adds a few files there, and only $owner can read new ones.")
    changes+=("The release's redis.conf replaces $config, so CONFIG REWRITE stops working. The log moves to Get-VmLog.")
    [[ ! $password$private ]] || changes+=("Passwords and ACL users are stored as secrets of the application on this node.")
    [[ $unit ]] || changes+=("A line in $config keeps the host's server from starting until the export.")
    if is_volatile; then
        changes+=("The server has no persistence, so each stop saves a snapshot for the next start.")
        [[ ! -e $data/$(value dbfilename) ]] ||
            warnings+=("$data/$(value dbfilename) exists, so a snapshot stays there, and its keys return after a crash.")
    fi
    [[ ! $unit || $(systemctl show --property TimeoutStopUSec --value -- "$unit") == infinity ]] ||
        warnings+=("systemd kills the server if saving takes longer than the TimeoutStopSec of $unit.")

    plan_service
    # After a failed import, the host's server must not find the snapshot at its next start either.
    ! is_volatile || plan[ready]=$(json_list sh -c "$ready_script" ready "$port" "${as_user[@]}" sh -c "$discard_script" discard \
        "$data" "$(value dbfilename)")
    text="{\"kind\":\"State\",\"hostPath\":\"$data\"}"
    plan[folders]="[$text${socket:+,{\"kind\":\"Socket\",\"hostPath\":\"$socket\"\}}]"
    plan[version]=$(json "$version") plan[user]=$(json "$account") plan[ports]=$(json_list "tcp/$port")
    plan[state]=$(json_list "$data") plan[environment]=$(json_object REDIS_BIN "${program%/*}") plan[stopTimeoutSeconds]=3600
    plan[settings]=$(json_object "${settings[@]}") plan[secrets]=$(json_object "${secrets[@]}")
    plan[variables]=$(json_object ORIGIN_ACCOUNT "$account" ORIGIN_PROGRAM "$program" ORIGIN_CONFIG "$config" \
        ORIGIN_DATA "$data" ORIGIN_PORT "$port" ORIGIN_SOCKET "$socket" ORIGIN_ACL "$(value aclfile)" \
        ORIGIN_GUARDED "$([[ $unit ]] || echo yes)" ORIGIN_VOLATILE "$(! is_volatile || echo yes)" ORIGIN_HASH "$(fingerprint)")
    print_plan
}

use_origin() {
    use_account "$ORIGIN_ACCOUNT"
    program=$ORIGIN_PROGRAM config=$ORIGIN_CONFIG data=$ORIGIN_DATA port=$ORIGIN_PORT socket=$ORIGIN_SOCKET
    password=${REDIS_PASSWORD:-}
}

prepare() {
    use_origin
    [[ ! $ORIGIN_VOLATILE ]] || ask CONFIG SET save '' >/dev/null
    read_config "$config"
    # A server refuses to stop while it writes its first append-only file.
    while read_server && [[ $(info aof_rewrite_in_progress)$(info aof_rewrite_scheduled) != 00 ]]; do sleep 0.2; done
    [[ $(fingerprint) == "$ORIGIN_HASH" ]] || fail "The server's settings or users have just changed. Import it again."
    # If the import fails, the host's server starts from its files.
    save_changes bind protected-mode
    set_guard on
    # With this pipe, start.sh takes the data for the version's own, and does not spend the pause on checksums.
    "${as_user[@]}" sh -ec 'cd "$0"; mkdir -p control; [ -p control/requests ] || mkfifo control/requests
        rm -f transient-snapshot; [ -z "$1" ] || [ -e "$2" ] || : >transient-snapshot' "$data" "$ORIGIN_VOLATILE" \
        "$(value dbfilename)"
    # Any save point makes both SIGTERM and SHUTDOWN save. This one is never due.
    [[ ! $ORIGIN_VOLATILE ]] || ask CONFIG SET save '2147483647 2147483647' >/dev/null
}

revert() {
    use_origin
    set_guard off
    remove_recipe_files
    [[ ! $ORIGIN_GUARDED ]] || make_runtime_folder
    if [[ $ORIGIN_VOLATILE ]]; then
        # A stopped server needs the snapshot, which the plan's ready command deletes.
        [[ $(find_pid "$port") ]] || return 0
        ask CONFIG SET save '' >/dev/null
    fi
    "${as_user[@]}" rm -f "$data/transient-snapshot"
}

is_origin() { [[ ${ORIGIN_CONFIG:-} && $VM_VERSION == "${VM_ORIGIN_VERSION:-}" ]]; }

# Describes the host's service that gets the version.
use_export() {
    local prefix=${REDIS_BIN:+$REDIS_BIN/}
    name=$VM_APPLICATION-$VM_VERSION
    if is_origin; then
        use_origin
        unit=${VM_ORIGIN_UNIT:-}
        return
    fi
    use_account "${VM_USER:-root}"
    data=${VM_HOST_STATE%%:*} config=/etc/$name/redis.conf socket=${REDIS_SOCKET:-}
    ! has_systemd || unit=$name.service
    program=$(command -v "${prefix}redis-server" || command -v "${prefix}valkey-server") ||
        fail "The host has no redis-server or valkey-server in ${REDIS_BIN:-PATH}. Install it there, outside the release."
    require_plain "$program" "$config" ${socket:+"$socket"}
}

read_guest() {
    if is_origin; then
        read_config "$config"
    else
        cd "$VM_PATH"
        for file in "${REDIS_CONFIG:-}" redis.conf valkey.conf; do [[ ! -e $file ]] || { read_config "$file" && break; }; done
        cd /
        mapfile -t -O "${#directives[@]}" directives <<<"${REDIS_SECRET_CONFIG:-}"
        port=${REDIS_PORT:-$(unquote "${stated[port]:-6379}")}
        password=${REDIS_PASSWORD:-$(unquote "${stated[requirepass]:-}")}
    fi
    read_server
    ! is_volatile || [[ $(value shutdown-on-sigterm) == save ]] ||
        fail "The server has no persistence, so its stop would lose the keys. Run CONFIG SET shutdown-on-sigterm save."
    # The recipe has set these.
    ! is_volatile || live[shutdown-on-sigterm]=\"$(unquote "${stated[shutdown-on-sigterm]:-default}")\"
    [[ $(value bind) =~ \*|0\.0\.0\.0 ]] || live[protected-mode]=${stated[protected-mode]:-yes}
}

plan_export() {
    local mount
    use_export
    read_guest
    if is_origin; then
        find_changes
        plan_service
        changes+=("${unit:-The server} starts again with $config, and the recipe's files in $data are removed.")
    else
        [[ ! -e ${config%/*} && ! -e /etc/systemd/system/$name.service ]] || [[ -e ${config%/*}/exporting ]] ||
            fail "${config%/*} or the unit $name.service exists already. Move it away."
        if [[ $data == */vmproxy-state/* ]]; then
            data=${data%/vmproxy-state/*}/$name
        elif ! "${as_user[@]}" test -w "$data"; then
            mount=$(findmnt --noheadings --output TARGET --target "$data" | tail -n 1)
            if [[ $mount == "$(findmnt --noheadings --output TARGET --target /var/lib | tail -n 1)" ]]; then mount=/var/lib; fi
            data=${mount%/}/$name
        fi
        "${as_user[@]}" test -x "${data%/*}/" || fail "The data must stay on its disk, but $owner cannot enter ${data%/*}."
        require_plain "$data"
        print_config >/dev/null
        plan[state]=$(json_list "$data")
        plan_service --logfile "$data/server.log"
        changes+=("$program runs as $owner, with its data in $data, and its present settings and users in ${config%/*}.")
        [[ ! $unit ]] || changes+=("The unit $unit is written and enabled.")
        [[ $unit ]] || warnings+=("The host has no systemd, so nothing starts the server after a reboot.")
        [[ ! ${ORIGIN_CONFIG:-} ]] ||
            changes+=("${VM_ORIGIN_UNIT:-The server of $ORIGIN_CONFIG} can no longer start. Stale data stays in $ORIGIN_DATA.")
    fi
    plan[variables]=$(json_object EXPORT_SNAPSHOT "$(! is_volatile || value dbfilename)")
    print_plan
}

write_unit() {
    cat >"/etc/systemd/system/$unit" <<UNIT
[Unit]
Description=$VM_APPLICATION (${program##*/} $version)
After=network.target
RequiresMountsFor=$data

[Service]
ExecStart=$program $config
User=$owner
Group=$group
Restart=always
TimeoutStopSec=infinity
RuntimeDirectory=$(runtime_folder)
RuntimeDirectoryMode=2755
UMask=007
LimitNOFILE=65535
NoNewPrivileges=true
ProtectSystem=full
ReadWritePaths=${config%/*} $data

[Install]
WantedBy=multi-user.target
UNIT
    chmod 644 "/etc/systemd/system/$unit"
}

prepare_export() {
    local text folder
    use_export
    read_guest
    if is_origin; then
        save_changes
        return
    fi
    text=$(print_config && print_setting bind && print_setting protected-mode) folder=${config%/*}
    # The folder is the user's, so that CONFIG REWRITE and ACL SAVE work. Until the export ends, it has a marker.
    install -d -o "$owner" -g "$group" -m 750 "$folder"
    "${as_user[@]}" touch "$folder/exporting"
    "${as_user[@]}" tee "$folder/users.acl" <<<"$users" >/dev/null
    printf '%s\n' "port $port" "dir $data" "aclfile $folder/users.acl" ${socket:+"unixsocket $socket"} "$text" |
        "${as_user[@]}" tee "$config" >/dev/null
    [[ ! $unit ]] || write_unit
    sync -f /etc
    [[ ! $unit ]] || systemctl daemon-reload
}

adopt() {
    use_export
    ! is_origin || set_guard off
    [[ $unit ]] || make_runtime_folder
}

revert_export() {
    use_export
    set_guard on
    ! is_origin && [[ -e ${config%/*}/exporting ]] || return 0
    rm -f "/etc/systemd/system/$name.service"
    rm -rf "${config%/*}"
    [[ ! $unit ]] || systemctl daemon-reload
}

finish_export() {
    use_export
    [[ ! $EXPORT_SNAPSHOT ]] || "${as_user[@]}" sh -c "$discard_script" discard "$data" "$EXPORT_SNAPSHOT"
    "${as_user[@]}" rm -f "$data/transient-snapshot"
    remove_recipe_files
    ! is_origin || return 0
    rm -f "${config%/*}/exporting"
    [[ ! $unit ]] || systemctl enable --quiet -- "$unit"
    [[ ! ${VM_ORIGIN_UNIT:-} ]] || systemctl disable --quiet -- "$VM_ORIGIN_UNIT"
}

case ${1:-} in
    discover | prepare | revert | plan-export | prepare-export | adopt | revert-export | finish-export) "${1/-/_}" ;;
    *) fail "Unknown phase '${1:-}'." ;;
esac
