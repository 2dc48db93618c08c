#!/bin/bash
# Sends PAUSE or RESUME to the PgBouncer instances in PGBOUNCER_HOST, if any.
[[ ${PGBOUNCER_HOST:-} ]] || exit 0
. "${0%/*}/run.sh" pooler "$@"
