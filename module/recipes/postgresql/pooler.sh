#!/bin/bash
# Sends PAUSE or RESUME to the recipe's own PgBouncer and to those in PGBOUNCER_HOST, if any.
[[ ${PGBOUNCER_HOST:-} || -e /run/vm/pooler/pgbouncer.ini ]] || exit 0
. "${0%/*}/run.sh" pooler "$@"
