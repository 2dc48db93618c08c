#!/bin/bash
# Prints how long mariadb-backup takes to copy and prepare a testbed guest's server, in milliseconds. MYSQL_PWD is root's.
# usage: time-backup.sh ADDRESS HOST_FOLDER
set -euo pipefail
folder=$(mktemp -d -p "$2")
trap 'rm -rf "$folder"' EXIT
login=(--no-defaults --host="$1" --port=3306 --user=root)

# The program reads the path that the server names, so that must exist here too.
named=$(mariadb "${login[@]}" -NBe 'SELECT @@datadir')
data=$(dirname "$(find "$2/var/lib/vmproxy/guests/mariadb/1.0/state" -name ibdata1 -not -path '*/.vmproxy/*')")
# shellcheck disable=SC2016
started=$(unshare --mount sh -ec 'mount -t tmpfs tmpfs /var/lib/mysql; mkdir -p "$0"; mount --bind "$1" "$0"; shift
    date +%s%3N; mariadb-backup "$@" >&2' "$named" "$data" "${login[@]}" --backup --target-dir="$folder" 2>"$folder.log") ||
    { tail "$folder.log" >&2 && exit 1; }
mariadb-backup --no-defaults --prepare --target-dir="$folder" >>"$folder.log" 2>&1
echo $(($(date +%s%3N) - started))
