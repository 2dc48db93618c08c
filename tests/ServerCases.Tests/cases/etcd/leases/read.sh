# shellcheck shell=bash disable=SC2154
for lease in 1 2; do etcdctl lease timetolive --keys $lease | sed -E 's/remaining\([0-9]+s\)//'; done
etcdctl get --prefix "$scope/" --write-out json | content
