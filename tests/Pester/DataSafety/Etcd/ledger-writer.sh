#!/bin/bash
# Usage: ledger-writer.sh ADDRESS PORT FILE
# Adds numbers to a Redis set, and appends each acknowledged one to FILE.
for ((number = 1; number < 100000; number++)); do
    if [[ $(timeout 20 redis-cli -h "$1" -p "$2" sadd ledger "$number" 2>/dev/null) == 1 ]]; then
        echo "$number" >>"$3"
    fi
    sleep 0.25
done
