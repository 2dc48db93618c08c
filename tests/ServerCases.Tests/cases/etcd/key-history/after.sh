# shellcheck shell=bash disable=SC2154
etcdctl del "$scope/deleted"
etcdctl put "$scope/changed" again
