# shellcheck shell=bash disable=SC2154
# Imports a server of the host, and exports a version to one. The daemon passes only the variables that this text names:
# MYSQL_BIN, MYSQL_NODE_CONFIG, MYSQL_ROOT_PASSWORD, MYSQL_ROOT_USER and MYSQL_SOCKET.
exec "$vmrecipe" mysql host "$@"
