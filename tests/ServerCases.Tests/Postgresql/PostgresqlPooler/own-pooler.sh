#!/bin/bash
# Runs Debian's PgBouncer as an operator might, with the superuser as its only user.
set -eu
umask 077
printf '"postgres" "%s"\n' "${POSTGRES_PASSWORD//\"/\"\"}" >/tmp/users
exec /usr/sbin/pgbouncer pgbouncer.ini
