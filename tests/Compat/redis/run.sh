#!/bin/sh
# Redis without persistence, so that a restart loses its data: the primary on the node $PRIMARY, a replica on the others.
set -eu
case $1 in
    start)
        set -- --protected-mode no --dir /var/lib/redis --save '' --repl-diskless-sync-delay 0
        [ "$VM_ADDRESS" = "$PRIMARY" ] || set -- "$@" --replicaof "$PRIMARY" 6379
        exec redis-server "$@"
        ;;
    health) redis-cli ping ;;
    migrate)
        [ "$VM_ADDRESS" = "$PRIMARY" ] || exit 0
        redis-cli -h "$VM_PREDECESSOR_ADDRESS" smembers written >/tmp/written
        xargs -r redis-cli -e sadd written </tmp/written
        ;;
    stop)
        touch /var/lib/redis/stop-hook-ran
        redis-cli shutdown nosave
        ;;
esac
