#!/bin/bash
# A client of the stored servers. It fills one, reads that data, adds a mark as a later write, or lists the marks.
# usage: client.sh RECIPE ADDRESS fill|read|mark NAME|marks. MySQL's client is in MYSQL_BIN.
set -euo pipefail
recipe=$1 address=$2 action=$3 name=${4-}
password=stored-example

requests() {
    case $recipe-$action in
    redis-mark) echo "RPUSH marks $name" ;;
    redis-marks) echo 'LRANGE marks 0 -1' ;;
    postgresql-mark) echo "INSERT INTO marks (name) VALUES ('$name');" ;;
    postgresql-marks) echo 'SELECT name FROM marks ORDER BY id;' ;;
    etcd-mark) echo "put marks/$name $name" ;;
    etcd-marks) echo 'get marks/ --prefix --sort-by CREATE --order ASCEND --print-value-only' ;;
    mysql-mark) echo "INSERT INTO shop.marks (name) VALUES ('$name');" ;;
    mysql-marks) echo 'SELECT name FROM shop.marks ORDER BY id;' ;;
    *) cat "${0%/*}/requests/$recipe.$action" ;;
    esac
}

case $recipe in
redis) client=(env "REDISCLI_AUTH=$password" redis-cli -h "$address") ;;
postgresql) client=(psql -XAtq -v ON_ERROR_STOP=1 "postgresql://postgres:$password@$address/postgres") ;;
etcd) client=(xargs -L 1 etcdctl --endpoints "$address:2379" --command-timeout 30s) ;;
mysql) client=(env "MYSQL_PWD=$password" "$MYSQL_BIN/mysql" --no-defaults -NB --user=root "--host=$address") ;;
esac
requests | timeout 120 "${client[@]}"
