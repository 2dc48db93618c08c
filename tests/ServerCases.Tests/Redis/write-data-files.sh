#!/bin/sh
# Writes each kind of Redis's data files, with key=imported, and an old append-only file that has a script.
# usage: write-data-files.sh FOLDER
set -eu
cd "$1"
redis-server --port 0 --unixsocket /tmp/origin --appendonly yes >/dev/null &
until redis-cli -s /tmp/origin SET key imported 2>&1 | grep -qx OK; do sleep 0.02; done
redis-cli -s /tmp/origin SHUTDOWN SAVE
wait
printf '%s\r\n' '*3' "\$3" SET "\$3" key "\$8" imported >old.aof
printf '%s\r\n' '*3' "\$4" eval "\$8" 'return 1' "\$1" 0 >script.aof
