# shellcheck shell=bash disable=SC2154
etcdctl put "$scope/changed" compacted
revision=$(etcdctl put "$scope/changed" oldest --write-out fields | sed -n 's/^"Revision" : //p')
etcdctl compaction --physical "$revision"
printf 'binary \0\377\n' | etcdctl put "$scope/"$'\377\n'
etcdctl put "$scope/oldest" "$revision"
