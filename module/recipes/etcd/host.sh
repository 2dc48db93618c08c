# shellcheck shell=bash disable=SC2154
# Imports a member of the host, and exports a version to one. The daemon passes only the settings that this text names:
# ETCD_BIN, ETCD_ROOT_PASSWORD, ETCD_ROOT_CERT_FILE and ETCD_ROOT_KEY_FILE.
exec "$vmrecipe" etcd host "$@"
