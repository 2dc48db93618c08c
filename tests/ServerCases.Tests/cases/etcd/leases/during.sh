# shellcheck shell=bash disable=SC2154
request v3beta/lease/grant --data '{"ID": 2, "TTL": 7200}'
etcdctl put --lease 2 "$scope/revoked" value
