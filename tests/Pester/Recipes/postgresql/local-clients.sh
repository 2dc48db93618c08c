#!/bin/bash
# Writes over TLS on loopback and, as a cron job would, on the socket, while the file /tmp/writing exists.
cd /
export PGPASSWORD=secret LC_ALL=C
write() {
    if "${@:2}" -Xqwc "INSERT INTO written VALUES ('$1')" 2>>"/tmp/${1%-*}.errors"; then echo "$1" >>/tmp/acknowledged; fi
}
while [[ -e /tmp/writing ]]; do
    number=$(date +%s%N)
    write "tcp-$number" psql 'host=127.0.0.1 sslmode=require user=shop dbname=shop'
    write "socket-$number" setpriv --reuid=postgres psql shop
    sleep 0.1
done
