#!/bin/bash
# Runs Debian's PgBouncer as an application. Both of the demo's roles have the same password.
set -eu
umask 077
printf '"%s" "%s"\n' postgres "${POSTGRES_PASSWORD//\"/\"\"}" shop "${POSTGRES_PASSWORD//\"/\"\"}" >/tmp/users
exec /usr/sbin/pgbouncer pgbouncer.ini
