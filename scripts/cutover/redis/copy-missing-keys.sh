#!/bin/sh
# A migrate hook for a release without a strategy. It copies the keys of database 0 that the new version lacks, so it loses
# later updates and deletions.
set -eu
old() { redis-cli -h "$VM_PREDECESSOR_ADDRESS" "$@"; }
cd "$(mktemp -d)"
trap 'rm -r "$PWD"' EXIT
old --no-raw --scan >keys
sed 's/^/PTTL /' keys | old --csv >ttls
sed 's/^/DUMP /' keys | old --csv >dumps
# redis-cli reports success even if commands from its input fail, so count the replies.
expect() { [ "$(grep -cE "$1" "$2")" = "$(wc -l <"$3")" ] || { echo "incomplete $2: $(grep -vEm1 "$1" "$2")"; exit 1; }; }
expect '^-?[0-9]+$' ttls keys
expect '^("|NULL$)' dumps keys
# Skip keys that have expired meanwhile. RESTORE takes 0 for a key that never expires.
paste keys ttls dumps | sed -E '/\t(-2|0)\t|\tNULL$/d; s/\t-1\t/\t0\t/; s/^/RESTORE /' >commands
redis-cli --csv <commands >replies
expect '^("OK"|ERROR,"BUSYKEY)' replies commands
