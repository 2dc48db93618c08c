# shellcheck shell=bash disable=SC2154
etcdctl lease revoke 2
etcdctl put --ignore-lease "$scope/kept" again
