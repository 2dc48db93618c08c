#!/usr/bin/env bash
# Runs a command, and interrupts it as Ctrl-C would once SECONDS have passed. The status is then 124, and the last lines name
# the steps that were running, which Progress.ps1 keeps in VM_RUNNING_STEPS.
# usage: with-deadline.sh SECONDS COMMAND...
set -euo pipefail
limit=$1
shift
VM_RUNNING_STEPS=$(mktemp)
export VM_RUNNING_STEPS

# The command gets a process group of its own, and does not ignore SIGINT even if the caller does.
set -m
env --default-signal=INT "$@" &
command=$!
sleep "$limit" &
timer=$!
set +m
trap 'kill "$timer" 2>/dev/null || :; rm -f "$VM_RUNNING_STEPS"' EXIT

stop_command() {
    kill -INT -- "-$command" 2>/dev/null || :
    # Each of three suites gets a minute to remove its hosts.
    for _ in {1..1000}; do
        kill -0 -- "-$command" 2>/dev/null || return 0
        sleep 0.2
    done
    kill -KILL -- "-$command" 2>/dev/null || :
}
trap 'stop_command; exit 130' INT TERM HUP

status=0
wait -n -p first "$command" "$timer" || status=$?
[ "${first:-}" = "$timer" ] || exit "$status"

running=$(sed 's/^/    /' "$VM_RUNNING_STEPS")
stop_command
printf '\nThe deadline of %s s has passed. These were still running:\n%s\n' "$limit" "${running:-    $*}" >&2
exit 124
