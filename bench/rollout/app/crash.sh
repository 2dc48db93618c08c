#!/bin/sh
# Serves a few orders, and then exits.
"$(dirname "$0")/start.sh" &
touch /data/orders.log
while [ "$(wc -l </data/orders.log)" -lt 5 ]; do sleep 0.1; done
exit 1
