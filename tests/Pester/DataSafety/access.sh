#!/bin/bash
# Creates accounts, or tries each with a right, a wrong and an empty password, and prints what it may do. See Access.ps1.
# usage: access.sh SERVER PORT setup HOST_ADDRESS OTHER_ADDRESS | access.sh SERVER PORT try SOURCE=HOST_OR_SOCKET...
# The functions and the lists of accounts are found by the server's name.
# shellcheck disable=SC2034,SC2317
export LC_ALL=C
server=$1 port=$2 action=$3
shift 3
psql=$(find /usr/lib/postgresql/*/bin/psql | head -n 1)

# The first four accounts are admitted from one source each.
setup_postgresql() {
    setpriv --reuid=postgres "$psql" -Xq -v ON_ERROR_STOP=1 -p "$port" <<'SQL'
CREATE ROLE tried;
SELECT format('CREATE ROLE %s LOGIN PASSWORD ''right'' IN ROLE tried', name)
FROM unnest('{by_socket,by_loopback,by_address,by_other,anywhere}'::text[]) name \gexec
CREATE ROLE outsider LOGIN PASSWORD 'right';
REVOKE CONNECT ON DATABASE postgres FROM PUBLIC;
GRANT CONNECT ON DATABASE postgres TO tried;
CREATE TABLE staff (name text PRIMARY KEY, salary int);
INSERT INTO staff VALUES ('a', 1);
GRANT SELECT (name) ON staff TO tried;
GRANT SELECT, UPDATE ON staff TO anywhere;
SQL
    local rules
    rules=$(setpriv --reuid=postgres "$psql" -XAt -p "$port" -c 'SHOW hba_file')
    printf '%s\n' 'local postgres by_socket,anywhere,outsider scram-sha-256' 'host postgres anywhere,outsider all scram-sha-256' \
        'host postgres by_loopback 127.0.0.1/32 scram-sha-256' "host postgres by_address $1/32 scram-sha-256" \
        "host postgres by_other $2/32 scram-sha-256" 'host postgres +tried all reject' "$(cat "$rules")" >/tmp/rules
    cat /tmp/rules >"$rules"
    setpriv --reuid=postgres "$psql" -Xq -p "$port" -c 'SELECT pg_reload_conf(), pg_sleep(0.2)' >/dev/null
}
try_postgresql() {
    PGPASSWORD=$3 PGSSLMODE=disable "$psql" -XAtqw -h "$1" -p "$port" -U "$2" postgres -c "SELECT 'in'" \
        -c "SELECT 'read' FROM staff WHERE name = 'a'" -c "SELECT 'secrets' FROM staff WHERE salary = 1" \
        -c "UPDATE staff SET salary = 1 RETURNING 'write'" -c "SELECT 'admin' FROM pg_authid LIMIT 1"
}
accounts_postgresql='by_socket by_loopback by_address by_other anywhere outsider postgres'

setup_mysql() {
    local account
    mariadb -e "CREATE SCHEMA tried; CREATE TABLE tried.staff (name char(1) KEY, salary int) SELECT 'a' name, 1 salary"
    for account in by_socket@localhost "by_loopback@'127.0.0.1'" "by_address@'$1'" "by_other@'$2'" anywhere; do
        mariadb -e "GRANT SELECT (name) ON tried.staff TO $account IDENTIFIED BY 'right'"
    done
    mariadb -e 'GRANT SELECT, UPDATE ON tried.* TO anywhere'
}
try_mysql() {
    local at=(--protocol=tcp "--host=$1" "--port=$port")
    [[ $1 != /* ]] || at=("--socket=$1")
    MYSQL_PWD=$3 mariadb --no-defaults "${at[@]}" --user="$2" --force -N <<'SQL'
SELECT 'in';
SELECT 'read' FROM tried.staff WHERE name = 'a';
SELECT 'secrets' FROM tried.staff WHERE salary = 1;
UPDATE tried.staff SET salary = 1;
SELECT 'write' FROM DUAL WHERE ROW_COUNT() >= 0;
SELECT 'admin' FROM mysql.user LIMIT 1;
SQL
}
accounts_mysql='by_socket by_loopback by_address by_other anywhere root vmproxy'

setup_redis() {
    local host=127.0.0.1
    redis-cli -p "$port" PING >/dev/null 2>&1 || host=$1
    printf '%s\n' 'ACL SETUSER reader on >right ~open +get +echo' 'ACL SETUSER writer on >right ~* +@read +@write +echo' \
        'ACL SETUSER disabled off >right ~* +@all' 'SET open read' 'SET closed secrets' | redis-cli -h "$host" -p "$port" >/dev/null
}
try_redis() {
    local at=(-h "$1" -p "$port")
    [[ $1 != /* ]] || at=(-s "$1")
    # After a failed login, the session would go on as the default user.
    redis-cli "${at[@]}" AUTH "$2" "$3" | grep -qx OK || return
    printf '%s\n' "AUTH $2 \"$3\"" 'ECHO in' 'GET open' 'GET closed' 'SET tried write' 'GET tried' 'CONFIG GET port' |
        redis-cli "${at[@]}" | sed 's/^port$/admin/'
}
accounts_redis='reader writer disabled default'

setup_etcd() {
    local command
    for command in 'put open read' 'put closed secrets' 'role add reader' 'role grant-permission reader read open' \
        'role add writer' 'role grant-permission writer readwrite a z' 'user add reader:right' 'user add writer:right' \
        'user grant-role reader reader' 'user grant-role writer writer'; do
        # shellcheck disable=SC2086
        etcdctl --endpoints "127.0.0.1:$port" --command-timeout 60s $command >/dev/null
    done
}
try_etcd() {
    local client=(etcdctl --endpoints "$1:$port" --dial-timeout 60s --command-timeout 60s --user "$2:$3")
    # etcdctl would keep trying.
    : <"/dev/tcp/$1/$port" || return
    "${client[@]}" get open </dev/null || return
    echo in
    "${client[@]}" get closed
    "${client[@]}" put tried write >/dev/null && echo write
    "${client[@]}" user list >/dev/null && echo admin
}
accounts_etcd='reader writer root'

if [[ $action == setup ]]; then
    set -e
    "setup_$server" "$@"
    exit
fi
accounts=accounts_$server
for source in "$@"; do
    for account in ${!accounts}; do
        for password in right wrong ''; do
            said=$("try_$server" "${source#*=}" "$account" "$password" 2>&1)
            answer=$(grep -xE 'in|read|secrets|write|admin' <<<"$said" | sort | xargs)
            [[ $answer || ! $said =~ 'Connection refused'|"Can't connect" ]] || answer=unreachable
            echo "${source%%=*} $account ${password:-empty}: ${answer:-denied}"
        done
    done
done
