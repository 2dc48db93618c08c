# shellcheck shell=bash
# Builds and prints the plan of a recipe's host.sh (docs/internals/recipes.md, "Host scripts").

# Each value of plan is JSON.
declare -A plan=()
changes=() warnings=() unit=''

fail() {
    echo "$*" >&2
    exit 1
}

has_systemd() { [[ -d /run/systemd/system ]]; }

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

# Such paths need no quoting in a unit, a configuration file or VM_STATE.
require_plain() {
    local path
    for path; do [[ $path =~ ^/[[:alnum:]_./+@-]+$ ]] || fail "'$path' must be an absolute path without special characters."; done
}

# require_movable DATA MOUNT: an export only renames the data, and the node's data folder cannot keep it.
require_movable() {
    [[ $1 != "$2"/guests/* ]] || fail "The data cannot be renamed out of $2, which is a file system of its own." \
        "Grant a disk with Set-AppFolder, and switch to a new version first."
}
