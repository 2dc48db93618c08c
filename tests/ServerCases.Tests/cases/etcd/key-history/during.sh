# shellcheck shell=bash disable=SC2154
etcdctl del "$scope/changed"
etcdctl put "$scope/deleted" ""
