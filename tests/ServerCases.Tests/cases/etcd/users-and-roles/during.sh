# shellcheck shell=bash disable=SC2154
etcdctl role add "$scope"
etcdctl role grant-permission "$scope" --prefix read "$scope/"
etcdctl user grant-role "$scope" "$scope"
etcdctl put "$scope/key" granted
