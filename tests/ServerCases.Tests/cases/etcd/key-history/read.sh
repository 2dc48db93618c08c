# shellcheck shell=bash disable=SC2154
oldest=$(etcdctl get "$scope/oldest" --print-value-only)
for revision in 0 "$oldest"; do etcdctl get --prefix "$scope/" --rev "$revision" --write-out json | content; done
(etcdctl get "$scope/" --rev $((oldest - 1)) 2>&1 || :) | grep "^Error: .*has been compacted"
