#!/bin/sh
# Inserts numbers into the table written, by a new connection each and by one that stays open. libpq's variables name the server.
# Prints "KIND ok NUMBER" for each acknowledged write, and "KIND failed MESSAGE" for each error. Nothing is retried.
insert() { echo "INSERT INTO written DEFAULT VALUES RETURNING 'ok ' || id;"; }
run() {
    psql -XAtqw -v ON_ERROR_STOP=1 2>&1 |
        awk -v kind="$1" '/^ok / { print kind, $0; fflush(); next } !failed++ { print kind, "failed", $0 }'
}
export PGCONNECT_TIMEOUT=120
while :; do
    while insert; do sleep 0.1; done | run open
done &
cd "$(mktemp -d)" && touch loop || exit
number=0
while sleep 0.3; do
    # Logins would pile up on a slow machine. So each client has a file, and up to 10 overlap only while held, in TCP's state 02.
    set -- *
    [ $# -le 10 ] || continue
    [ $# -eq 1 ] || [ $(($# - 1)) -le "$(grep -c ' 02 ' /proc/net/tcp)" ] || continue
    number=$((number + 1))
    : >"$number"
    { insert | run new; rm "$number"; } &
done
