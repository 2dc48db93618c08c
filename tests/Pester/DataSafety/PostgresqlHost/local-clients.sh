#!/bin/bash
# While the file "writing" exists, writes over TLS on loopback, on the socket as a cron job would, and through each pooler.
# usage: local-clients.sh PROGRAMS [POOLER_PORT...]
export PATH=$1:$PATH PGPASSWORD=secret LC_ALL=C
pooled=()
for port in "${@:2}"; do
    pgbench --no-vacuum --protocol=extended --client=2 --rate=4 --time=3600 --file=- "host=127.0.0.1 port=$port user=shop" \
        <<<"INSERT INTO pooled (port) VALUES ($port)" >"$port.report" 2>&1 &
    pooled+=($!)
done
write() {
    if "${@:2}" -Xqwc "INSERT INTO written VALUES ('$1')" 2>>"${1%-*}.errors"; then echo "$1" >>acknowledged; fi
}
while [[ -e writing ]]; do
    write "tcp-$EPOCHREALTIME" psql 'host=127.0.0.1 sslmode=require user=shop'
    write "socket-$EPOCHREALTIME" setpriv --reuid=postgres psql shop
    sleep 1
done
# pgbench takes this signal for the end of its time.
for process in "${pooled[@]}"; do kill -ALRM "$process"; done
wait
