# shellcheck shell=bash disable=SC2154
etcdctl user get --detail "$scope"
etcdctl role list
