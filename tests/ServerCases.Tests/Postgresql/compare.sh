#!/bin/bash
# A verify hook that compares all data of the two servers, independently of the recipe.
set -euo pipefail
export PGUSER=postgres PGPASSWORD=$POSTGRES_PASSWORD LC_ALL=C
for host in 127.0.0.1 "$VM_PREDECESSOR_ADDRESS"; do
    "$POSTGRES_BIN/pg_dumpall" --host="$host" --data-only |
        sed -En '/^COPY vmproxy_cutover\./,/^\\\.$/d; /^COPY /,/^\\\.$/{p;d}; /^SELECT pg_catalog.(setval|lo)/p' |
        sort >"/tmp/$host.dump"
done
diff --text /tmp/127.0.0.1.dump "/tmp/$VM_PREDECESSOR_ADDRESS.dump"
