#!/bin/bash
# Sends etcdctl commands to the guest's own member, and prints those that succeed. etcd also serves clients on its peer port.
# usage: try-writes.sh COMMAND...
for port in 2379 2380; do
    curl --silent --max-time 20 --output /dev/null "127.0.0.1:$port/version"
    # etcdctl would retry until its timeout at a port that closes every connection.
    case $? in 52 | 55 | 56) continue ;; esac
    for command in "$@"; do
        read -ra words <<<"$command"
        if etcdctl --endpoints "127.0.0.1:$port" --command-timeout 20s "${words[@]}" &>/dev/null; then echo "$port: $command"; fi
    done
done
