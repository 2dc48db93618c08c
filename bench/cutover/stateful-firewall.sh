#!/bin/bash
# Gives a testbed host a firewall that tracks connections, and admits SSH and the servers.
set -euo pipefail
[[ -f /run/sshd.log ]] || { echo 'This is not a testbed host.' >&2 && exit 1; }
nft -f - <<'RULES'
table inet filter {
    chain input {
        type filter hook input priority filter; policy drop;
        ct state established,related accept
        iif lo accept
        iifname "vg*" accept
        tcp dport { 22, 5432, 6379, 6380, 7077 } accept
    }
}
RULES
