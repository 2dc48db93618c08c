#!/bin/bash
# The host's part of Upgrades.ps1 for Redis. STEP chooses it. Runs on a testbed host.
set -euo pipefail
[[ -f /run/sshd.log ]] || { echo 'This is not a testbed host.' >&2 && exit 1; }
cd /tmp
export LC_ALL=C
unit=/etc/systemd/system/redis-server.service.d
await() { until [[ $(redis-cli PING 2>&1) == PONG ]]; do sleep 0.02; done; }

case ${STEP:?} in
load)
    install -d -o redis -g redis -m 750 /var/lib/redis /var/log/redis
    [[ $SHAPE != redis-aof ]] || echo 'appendonly yes' >>/etc/redis/redis.conf
    systemctl start redis-server
    command=SET
    [[ $SHAPE != redis-hash ]] || command='HSET all'
    # Random values do not compress.
    head -c $((${COUNT:-5000000} * 225 / 2)) /dev/urandom | base64 --wrap=150 |
        awk -v command="$command" '{ print command, "key:" NR, $0 }' | redis-cli --pipe >/dev/null
    [[ $SHAPE != redis-aof ]] || redis-cli BGREWRITEAOF >/dev/null
    while [[ $(redis-cli INFO persistence) == *aof_rewrite_in_progress:1* ]]; do sleep 0.1; done
    echo "$SHAPE: $(redis-cli INFO memory | sed -n 's/^used_memory_human:\([0-9.]*[A-Z]\).*/\1/p')B"
    systemctl stop redis-server
    cp -a /var/lib/redis saved
    cp -a /etc/redis/redis.conf saved.conf
    ;;
reset)
    redis-cli CONFIG SET save '' &>/dev/null || :
    systemctl stop redis-server
    rm -rf /var/lib/redis /var/lib/redis.* $unit
    cp -a saved /var/lib/redis
    cp -a saved.conf /etc/redis/redis.conf
    systemctl daemon-reload
    systemctl start redis-server
    await
    sync
    ;;
watch)
    # One write at a time, each on a new connection.
    touch watching
    setsid --fork flock lock bash -c 'while [ -e watching ]; do
        redis-cli -e INCR writes >/dev/null && date +%s%3N; sleep 0.1
    done' >writes 2>/dev/null
    until [[ -s writes ]]; do sleep 0.1; done
    ;;
peer)
    mkdir $unit
    printf '%s\n' '[Service]' Type=simple ExecStart= "ExecStart=$NEWER/valkey-server /etc/redis/redis.conf --daemonize no" \
        NoExecPaths= ExecPaths= >$unit/valkey.conf
    systemctl daemon-reload
    systemctl restart redis-server
    await
    ;;
report)
    count=$(wc -l <writes)
    until (($(wc -l <writes) > count)); do sleep 0.1; done
    rm watching
    flock lock true
    awk 'NR > 1 && $1 - last > most { most = $1 - last } { last = $1 } END { print most }' writes
    ;;
esac
