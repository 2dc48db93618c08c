#!/bin/bash
# Runs on a testbed node with systemd: starts its servers of a replicated topology, and prints the first one's unit.
set -euo pipefail
[[ -d /run/testbed/units ]] || { echo "This runs only on a testbed node with systemd." >&2 && exit 1; }
: "${TOPOLOGY:?}" "${ADDRESS:?}" "${PRIMARY:?}" "${PASSWORD:?}" "${PROGRAMS:?}"
install -d -o redis -g redis /var/lib/redis /var/log/redis
printf '%s\n' 'bind * -::*' "requirepass $PASSWORD" "masterauth $PASSWORD" 'user reader on >sample ~sample:* +get' \
    'appendonly yes' 'appendfsync always' 'maxmemory 32gb' 'repl-diskless-sync-delay 0' >>/etc/redis/redis.conf

# start UNIT CONFIG: Debian's unit, with other programs if there are any.
start() {
    if [[ $PROGRAMS != /usr/bin ]]; then
        mkdir -p "/etc/systemd/system/$1.service.d"
        printf '%s\n' '[Service]' Type=simple PIDFile= NoExecPaths= ExecStart= \
            "ExecStart=$PROGRAMS/redis-server $2 --daemonize no" >"/etc/systemd/system/$1.service.d/programs.conf"
    fi
    systemctl enable --quiet --now "$1"
    echo "$1"
}

if [[ $TOPOLOGY == cluster ]]; then
    for port in 6379 6380; do
        install -d -o redis -g redis "/var/lib/redis/$port"
        cp -p /etc/redis/redis{,-$port}.conf
        printf '%s\n' "port $port" "dir /var/lib/redis/$port" 'logfile ""' 'pidfile ""' 'cluster-enabled yes' \
            "cluster-config-file nodes-$port.conf" "cluster-node-timeout ${DOWN_AFTER_MS:-8000}" >>"/etc/redis/redis-$port.conf"
        start "redis-server@$port" "/etc/redis/redis-$port.conf"
    done
    exit
fi
echo 'min-replicas-to-write 1' >>/etc/redis/redis.conf
[[ $ADDRESS == "$PRIMARY" ]] || echo "replicaof $PRIMARY 6379" >>/etc/redis/redis.conf
start redis-server /etc/redis/redis.conf
[[ $TOPOLOGY == sentinel ]] || exit 0
sed -i '/mymaster/d' /etc/redis/sentinel.conf
printf '%s\n' "requirepass $PASSWORD" "sentinel monitor cache $PRIMARY 6379 2" "sentinel auth-pass cache $PASSWORD" \
    "sentinel down-after-milliseconds cache ${DOWN_AFTER_MS:-5000}" \
    'sentinel failover-timeout cache 10000' >>/etc/redis/sentinel.conf
systemctl enable --quiet --now redis-sentinel
