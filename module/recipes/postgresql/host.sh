# shellcheck shell=bash disable=SC2154
# Imports a server of the host, or exports a version. The daemon passes only the variables and settings that are named here:
# PGDATA POSTGRES_BIN POSTGRES_PORT POSTGRES_USER POSTGRES_PASSWORD POSTGRES_HOST_AUTH_METHOD POSTGRES_HOST_SOCKETS
# POSTGRES_NODE_CONFIG POSTGRES_SECRET_CONFIG POSTGRES_PATRONI POSTGRES_TABLESPACE_FOLDERS POOLER_PORT
# PGBOUNCER_USER PGBOUNCER_PASSWORD
exec "$vmrecipe" postgresql host "$@"
