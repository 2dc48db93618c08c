# shellcheck shell=bash
# Puts gate.sh around each request to the recipe's hook server, which the wrapped hooks would otherwise bypass.
# Bash reads this file through BASH_ENV, because the server does not start from an edited script.
unset BASH_ENV
[[ $0 == */hook-server.sh ]] || return 0
marker=$1
coproc "$0" "$marker"
exec 3<&"${COPROC[0]}" 4>&"${COPROC[1]}"

# Prints the server's output up to the marker.
receive() {
    while IFS= read -r line <&3; do
        [[ $line != "$marker" ]] || return 0
        printf '%s\n' "$line"
    done
    return 1
}

# shellcheck disable=SC2317 # gate.sh calls it.
forward() { printf '%s\n' "$request" >&4 && receive && { true 2>/dev/null >"/tmp/served-$VM_PHASE" || true; }; }

offers=$(receive) || { echo "$offers" && exit 1; }
printf '%s\n' "${offers// recipe\// gate.sh recipe/}" "$marker"
while IFS= read -r request && [[ $request =~ \"VM_PHASE\":\"([a-z]+)\" ]]; do
    # shellcheck source=/dev/null
    (VM_PHASE=${BASH_REMATCH[1]} . "$VM_PATH/gate.sh" forward) || exit
    echo "$marker"
done
exit 0
