#!/bin/bash
# Sets up one member of a Patroni cluster in synchronous mode, with an etcd member and HAProxy. Runs on a testbed host with
# systemd: with STEP=store on every host, and then with STEP=member on n1 and the others. n3 is never synchronous.
# With two hosts, only n2 runs etcd and HAProxy.
set -euo pipefail
[[ -f /run/sshd.log ]] || { echo 'This is not a testbed host.' >&2 && exit 1; }
cd /
read -ra addresses <<<"${ADDRESSES:?}"
address=${addresses[${NAME#n} - 1]}
servers=() peers='' stores=''
for index in "${!addresses[@]}"; do
    servers+=("n$((index + 1)) ${addresses[index]}:5432")
    if ((index > 0 || ${#addresses[@]} > 2)); then
        peers+=,n$((index + 1))=http://${addresses[index]}:2380
        stores+=,${addresses[index]}:2379
    fi
done
has_store() { [[ $peers == *,$NAME=* ]]; }

if [[ ${STEP:?} == store ]]; then
    rm -rf /etc/postgresql/* /var/lib/postgresql/* /var/lib/etcd/*
    has_store || exec systemctl enable --quiet patroni
    cat >/etc/default/etcd <<CONF
ETCD_NAME=$NAME
ETCD_INITIAL_CLUSTER=${peers#,}
ETCD_INITIAL_ADVERTISE_PEER_URLS=http://$address:2380
ETCD_LISTEN_PEER_URLS=http://$address:2380
ETCD_ADVERTISE_CLIENT_URLS=http://$address:2379
ETCD_LISTEN_CLIENT_URLS=http://$address:2379
CONF
    cat >/etc/haproxy/haproxy.cfg <<CONF
global
    maxconn 500
listen stats
    bind *:7000
    mode http
    timeout client 10s
    stats uri /
listen primary
    bind *:5000
    timeout connect 20s
    timeout client 30m
    timeout server 30m
    timeout check 10s
    option httpchk GET /primary
    default-server check port 8008 inter 3s fall 5 rise 1 downinter 1s on-marked-down shutdown-sessions
$(printf '    server %s\n' "${servers[@]}")
CONF
    systemctl enable --quiet etcd haproxy patroni
    exec systemctl start --no-block etcd haproxy
fi

install -m 600 -o postgres /dev/stdin /etc/patroni/config.yml <<CONF
scope: shop
name: $NAME
tags: { nosync: $([[ $NAME == n3 ]] && echo true || echo false) }
restapi: { listen: '$address:8008', connect_address: '$address:8008' }
etcd3: { hosts: '${stores#,}' }
bootstrap:
  initdb: [{ locale: C.UTF-8 }, data-checksums, no-sync]
  dcs:
    ttl: ${TTL:?}
    retry_timeout: $((TTL / 3))
    loop_wait: 3
    synchronous_mode: true
    postgresql:
      use_pg_rewind: true
      parameters: { work_mem: 9MB, max_connections: 120, max_wal_size: 80MB }
      pg_hba: ['local all,replication all peer', 'host all,replication all all scram-sha-256']
postgresql:
  listen: 127.0.0.1,$address:5432
  connect_address: $address:5432
  bin_dir: ${PROGRAMS:?}
  data_dir: /var/lib/postgresql/shop
  basebackup: { checkpoint: fast }
  parameters: { unix_socket_directories: /run/postgresql }
  authentication:
    superuser: { username: postgres, password: '${PASSWORD//\'/\'\'}' }
    replication: { username: replicator, password: replicator-password }
CONF
if has_store; then systemctl start etcd; fi
systemctl start patroni
until curl --silent --fail --noproxy '*' "http://$address:8008/read-only" >/dev/null; do
    ((SECONDS < 180)) || { journalctl --unit patroni --lines 20 >&2 && exit 1; }
    sleep 0.2
done
