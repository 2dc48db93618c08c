#!/bin/sh -e
# The repair hook: computes the tax of one order again. Repeating that does no harm.
curl -fsS --noproxy '*' --globoff -X POST "http://127.0.0.1:8001/recalculate/${VM_WRITE_TARGET#/orders/}"
