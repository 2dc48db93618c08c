# shellcheck shell=bash disable=SC2154
etcdctl user add "$scope:secret"
etcdctl put "$scope/key" value
