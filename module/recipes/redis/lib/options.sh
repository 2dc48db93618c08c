# shellcheck shell=bash disable=SC2034
# Reads the recipe's options from the environment and from the release's configuration file.
set -euo pipefail
export LC_ALL=C
umask 077

fail() {
    echo "$*" >&2
    exit 1
}

warn() { echo "warning: $*"; }

# replace_file PATH: writes standard input to a file, atomically and durably. An unchanged file needs no free space.
replace_file() {
    local text
    text=$(cat)
    [[ ! -e $1 || $text != "$(<"$1")" ]] || return 0
    echo "$text" >"$1.new" && sync "$1.new" && mv "$1.new" "$1" && sync "${1%/*}"
}

# read_pairs PATH ARRAY: fills an associative array from lines of a name and a value. A missing file has none.
read_pairs() {
    local -n value_of=$2
    local name value
    value_of=()
    [[ -r $1 ]] || return 0
    while read -r name value; do
        [[ ! $name ]] || value_of["$name"]=$value
    done <"$1"
}

write_pairs() {
    local -n pairs=$2
    local name
    for name in "${!pairs[@]}"; do echo "$name ${pairs[$name]}"; done | replace_file "$1"
}

# find_program server|cli: prints the program's path.
find_program() {
    local prefix=${REDIS_BIN:+$REDIS_BIN/}
    command -v "${prefix}redis-$1" || command -v "${prefix}valkey-$1" ||
        fail "Neither redis-$1 nor valkey-$1 is in ${REDIS_BIN:-PATH}. Install one, or set REDIS_BIN to its folder."
}

# Sets $quoted to one argument in the syntax that redis.conf and inline commands share.
quote() {
    quoted=${1//\\/\\\\}
    quoted=${quoted//\"/\\\"}
    quoted=${quoted//$'\r'/\\r}
    quoted=\"${quoted//$'\n'/\\n}\"
}

# Sets $unquoted to the value of such an argument.
unquote() {
    local rest character
    case $1 in
        \'*\') rest=${1:1:-1} && unquoted=${rest//\\\'/\'} ;;
        \"*\")
            rest=${1:1:-1} unquoted=
            while [[ $rest =~ ^([^\\]*)\\(x[[:xdigit:]]{2}|.)(.*)$ ]]; do
                character=${BASH_REMATCH[2]}
                case $character in x?? | [nrtba]) printf -v character %b "\\$character" ;; esac
                unquoted+=${BASH_REMATCH[1]}$character rest=${BASH_REMATCH[3]}
            done
            unquoted+=$rest
            ;;
        *) unquoted=$1 ;;
    esac
}

# Adds a file and its includes to $directives (all lines), $configured (last value by name) and $declared_users (rules by name).
read_config() {
    local file=$1 depth=${2:-0} start
    [[ -f $file && -r $file ]] || fail "Cannot read the configuration file $file. Put it into the release's folder."
    ((depth < 16)) || fail "$file includes itself."
    read -r -n 2 start <"$file" || true
    [[ $start != $'\xff\xfe' && $start != $'\xfe\xff' ]] || fail "$file is encoded as UTF-16. Save it as UTF-8."
    read_directives "$depth" <"$file"
}

# read_directives DEPTH: does the same with standard input.
read_directives() {
    local depth=$1 name value included
    while read -r name value || [[ $name ]]; do
        case ${name,,} in
            include)
                unquote "$value"
                [[ $unquoted == *[*?[]* ]] || { read_config "$unquoted" $((depth + 1)) && continue; }
                while read -r included; do read_config "$included" $((depth + 1)); done < <(compgen -G "$unquoted" | sort)
                ;;
            aclfile)
                unquote "$value"
                if [[ $unquoted == "$data"/* ]]; then acl_file=$unquoted; else read_config "$unquoted" $((depth + 1)); fi
                ;;
            user) declared_users[${value%%[[:space:]]*}]=$value ;;
            *) directives+=("$name $value") && configured[${name,,}]=$value ;;
        esac
    done < <(sed -E '1s/^\xef\xbb\xbf//; /^\s*(#|$)/d; s/\s+$//')
}

[[ ${VM_STATE:-} ]] || fail "The redis recipe needs a state folder. Give the release one with -State."
data=${VM_STATE%%:*}
work=$data/cutover
acl_file=$data/users.acl
link=${VM_PREDECESSOR_ADDRESS:-169.254.77.2}

declare -a directives=()
declare -A configured=() declared_users=()
cd "$VM_PATH"
[[ ! ${REDIS_SECRET_CONFIG:-} ]] || read_directives 0 <<<"$REDIS_SECRET_CONFIG"
if [[ ${REDIS_CONFIG:-} ]]; then
    read_config "$REDIS_CONFIG"
elif [[ -e redis.conf && -e valkey.conf ]]; then
    fail "The release has both redis.conf and valkey.conf. Remove one, or choose with REDIS_CONFIG."
elif [[ -e redis.conf ]]; then
    read_config redis.conf
elif [[ -e valkey.conf ]]; then
    read_config valkey.conf
fi

# "own" is the server in this guest, and "other" is the one at the predecessor's address.
declare -A host=([own]=127.0.0.1 [other]=$link) port=() password=()
unquote "${configured[port]:-6379}"
port[own]=${REDIS_PORT:-$unquoted}
port[other]=${REDIS_PREDECESSOR_PORT:-${port[own]}}
[[ ${port[own]} =~ ^[1-9][0-9]*$ ]] || fail "The port is '${port[own]}', but the recipe needs a TCP port without TLS."
unquote "${configured[requirepass]:-}"
requirepass=$unquoted
password[own]=${REDIS_PASSWORD:-$requirepass}
password[other]=${REDIS_PREDECESSOR_PASSWORD:-${password[own]}}
user=${REDIS_USER:-default}
socket_file=${REDIS_SOCKET:-}
[[ ! ${VM_SHADOW:-} ]] || socket_file=
