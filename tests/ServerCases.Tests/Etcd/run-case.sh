#!/bin/bash
# Runs a script of a case. The script starts its keys, users and roles with $scope. If it changes anything, it ends with a put:
# etcd 3.3 records its position in the log only with a key, and repeats later changes when it restarts.
# usage: run-case.sh SCOPE SCRIPT
set -euo pipefail
export scope=$1 ETCDCTL_DIAL_TIMEOUT=60s ETCDCTL_COMMAND_TIMEOUT=60s

# Removes the header from a JSON response, because it has the ids of the cluster and the member.
content() { sed -E 's/^\{"header":\{[^}]*\}//'; }

# request PATH CURL_OPTION...
request() { curl --silent --show-error --fail "127.0.0.1:2379/$1" "${@:2}"; }

# shellcheck source=/dev/null
. "$2"
