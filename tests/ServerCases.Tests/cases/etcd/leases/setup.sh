# shellcheck shell=bash disable=SC2154
# etcdctl cannot choose the id.
request v3beta/lease/grant --data '{"ID": 1, "TTL": 3600}'
etcdctl put --lease 1 "$scope/kept" value
