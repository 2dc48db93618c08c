# shellcheck shell=bash disable=SC2154
etcdctl role delete "$scope"
etcdctl put "$scope/key" revoked
