#!/bin/bash
# Runs PgBouncer at POOLER_PORT. The node starts this in a guest of its own, which outlasts switches and restarts.
(. "${0%/*}/run.sh" pooler-start) && exec "${POOLER_PROGRAM:-/usr/sbin/pgbouncer}" /run/vm/pooler/pgbouncer.ini
