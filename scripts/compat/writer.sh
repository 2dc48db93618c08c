#!/usr/bin/env bash
# Writes numbered keys until its input ends, and never retries. Logs "ok KEY" or "failed KEY TIME RESPONSE" for each.
# usage: writer.sh redis-session|redis|notes ADDRESS LOG
set -u
kind=$1 address=$2
exec >"$3"

# Sets response, which is 1 for an acknowledged write.
write() {
    case $kind in
        notes) response=$(curl -sS --noproxy '*' --max-time 30 --data '' "http://$address:8080/cgi-bin/notes.sh?$1" 2>&1) ;;
        redis) response=$(timeout 30 redis-cli -h "$address" sadd written "$1" 2>&1) ;;
        redis-session)
            printf 'sadd written %s\nclient id\n' "$1" >&"${COPROC[1]}"
            read -r -t 30 -u "${COPROC[0]}" response
            read -r -t 30 -u "${COPROC[0]}" id
            # redis-cli reconnects silently.
            [ "$id" = "${connection:-$id}" ] || response="the connection was lost: $id"
            connection=$id
            ;;
    esac
}

if [ "$kind" = redis-session ]; then coproc redis-cli -h "$address" 2>&1; fi
for ((number = 1; ; number++)); do
    key=$kind-$number
    write "$key"
    if [ "$response" = 1 ]; then echo "ok $key"; else echo "failed $key $(date -u +%T.%3N) ${response//$'\n'/ }"; fi
    # A status above 128 is the timeout: the input is still open.
    read -r -t 0.05
    (($? > 128)) || exit 0
done
