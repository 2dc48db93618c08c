#!/bin/sh -e
# The migrate and reverse hooks: replaces the target's orders with the source's.
from=$VM_PREDECESSOR_ADDRESS to=127.0.0.1
if [ "$VM_DIRECTION" = reverse ]; then from=127.0.0.1 to=$VM_PREDECESSOR_ADDRESS; fi
orders=$(curl -fsS --noproxy '*' "http://$from:8001/orders")
printf %s "$orders" | curl -fsS --noproxy '*' -X PUT --data-binary @- "http://$to:8001/orders"
