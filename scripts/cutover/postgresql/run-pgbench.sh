#!/bin/bash
# Runs pgbench until standard input closes. A run ends early if it loses its connections, and the next one connects again.
# Prints how many transactions were acknowledged, and how many more may have committed.
# usage: run-pgbench.sh PGBENCH CONNECTION [OPTION...]
set -uo pipefail
clients=2 acknowledged=0 unknown=0
# read returns more than 128 when its time is up.
until read -rt 0.05; (($? <= 128)); do
    output=$(LC_ALL=C "$1" --no-vacuum --client=$clients --rate=50 --time=2 "${@:3}" "$2" 2>&1 </dev/null) || ((unknown += clients))
    if [[ $output =~ actually\ processed:\ ([0-9]+) ]]; then ((acknowledged += BASH_REMATCH[1])); fi
done
echo "$acknowledged $unknown"
