# shellcheck shell=bash disable=SC2154
# Imports and exports. The daemon passes only the variables that this text names:
# REDIS_BIN REDIS_CONFIG REDIS_COPY REDIS_PASSWORD REDIS_PORT REDIS_SECRET_CONFIG REDIS_SOCKET REDIS_USER
exec "$vmrecipe" redis host "$@"
