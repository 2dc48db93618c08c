# shellcheck shell=bash disable=SC2034
# Connections to the two servers. A SIDE is "source" or "target".
# shellcheck source=options.sh
. "${BASH_SOURCE[0]%/*}/options.sh"
# shellcheck source=report.sh
. "$recipe/lib/report.sh"

# What the pre-copy leaves for the final copy.
work=$state/cutover/$VM_CUTOVER_ID
# Followed by a source database's OID, this names its copy until the final copy is complete.
staged=vmproxy_cutover_new_

declare -A versions=([source]=$VM_MIGRATE_FROM [target]=$VM_MIGRATE_TO)
declare -A passwords=([source]=$password [target]=$password)
declare -A hosts=([source]=${VM_PREDECESSOR_ADDRESS:-} [target]=${VM_PREDECESSOR_ADDRESS:-})
declare -A maintenance_database=() majors=()

if [[ $VM_VERSION == "$VM_MIGRATE_TO" ]]; then own_side=target; else own_side=source; fi
for side in source target; do
    if [[ $version_sockets && -d $version_sockets/${versions[$side]} ]]; then hosts[$side]=$version_sockets/${versions[$side]}; fi
done
# Where the target's server reaches the source.
publisher=${hosts[source]}
if [[ -S $sockets/.s.PGSQL.$port ]]; then hosts[$own_side]=$sockets; else hosts[$own_side]=127.0.0.1; fi

# These override the settings of databases and roles, so that both servers print values alike, triggers stay quiet, and no
# password reaches a log.
session_settings=(
    role=none search_path=pg_catalog session_replication_role=replica row_security=off jit=off synchronous_commit=local
    default_transaction_read_only=off 'default_transaction_isolation=read\ committed'
    statement_timeout=0 lock_timeout=0 idle_in_transaction_session_timeout=0 idle_session_timeout=0
    datestyle=ISO intervalstyle=postgres timezone=UTC xmloption=content
    standard_conforming_strings=on quote_all_identifiers=off array_nulls=on client_connection_check_interval=1s
    lc_messages=C lc_monetary=C transform_null_equals=off
    client_min_messages=error log_statement=none log_min_duration_statement=-1 log_min_error_statement=panic
)
# Generated columns can depend on the output settings, so sessions that load data keep those of the database.
load_options=${session_settings[*]/#/--}
unset PGSERVICE PGHOSTADDR PGTZ PGDATESTYLE
export LC_ALL=C PGOPTIONS="$load_options --extra_float_digits=3 --bytea_output=hex" PGAPPNAME="vmproxy_cutover $VM_PHASE"
# Text passes as bytes, whatever the encodings of databases and clients are.
export PGCLIENTENCODING=SQL_ASCII
export PGPORT=$port PGUSER=$superuser PGCONNECT_TIMEOUT=10 PGGSSENCMODE=disable

# client SIDE DATABASE PROGRAM [ARGUMENT...]
# Unlike an argument, PGDATABASE is never parsed as a connection string.
client() {
    PGHOST=${hosts[$1]} PGPASSWORD=${passwords[$1]} PGDATABASE=$2 "$bin/$3" --no-password "${@:4}"
}

# sql SIDE DATABASE [PSQL_ARGUMENT...]
sql() { client "$1" "$2" psql --no-psqlrc --quiet --no-align --tuples-only -v ON_ERROR_STOP=1 -v VERBOSITY=terse "${@:3}"; }

# Like sql, but the session has the settings that a client would get.
plain_sql() { PGOPTIONS='--role=none --search_path=pg_catalog --statement_timeout=0' sql "$@"; }

# server_sql SIDE [PSQL_ARGUMENT...], after connect
server_sql() { sql "$1" "${maintenance_database[$1]}" "${@:2}"; }

# load [DATABASE] runs the script on standard input on the target.
load() { PGOPTIONS=$load_options sql target "${1:-${maintenance_database[target]}}" --output=/dev/null --file=-; }

# Keeps a check, which may run at any time, apart from the hooks that add or drop the recipe's databases and roles.
lock_staging() {
    exec 9>/tmp/postgresql-staging.lock
    if command -v flock >/dev/null; then flock 9; fi
}

# Finds a database and password that work on a side. An interrupted copy by an earlier recipe may have left only its scratch
# database, and a stale version has missed password changes.
connect() {
    local side=$1 database candidate output first_error=
    local -a candidates=("$password")
    if [[ $side == target && ${POSTGRES_PREVIOUS_PASSWORD:-} ]]; then candidates+=("$POSTGRES_PREVIOUS_PASSWORD"); fi
    for database in postgres template1 vmproxy_cutover; do
        for candidate in "${candidates[@]}"; do
            passwords[$side]=$candidate
            maintenance_database[$side]=$database
            if output=$(server_sql "$side" -c "SELECT current_setting('server_version_num')::int / 10000" 2>&1); then
                majors[$side]=${output##*$'\n'}
                return
            fi
            first_error=${first_error:-${output%%$'\n'*}}
        done
    done
    fail "Cannot connect to version ${versions[$side]}: ${first_error#*failed: }." \
        "Check POSTGRES_USER, POSTGRES_PASSWORD (after a change, POSTGRES_PREVIOUS_PASSWORD too), and that version's" \
        "listen_addresses and pg_hba.conf."
}

# free_bytes SIDE. An imported version has its data in its second state folder.
free_bytes() {
    local folder=$state older=${VM_PREDECESSOR_STATE:-}
    if [[ $1 == "$own_side" ]]; then
        if [[ -d $data ]]; then folder=$data; fi
    elif [[ -e $older/1/PG_VERSION ]]; then
        folder=$older/1
    elif [[ -d $older/0 ]]; then
        folder=$older/0
    fi
    echo $(($(stat --file-system --format='%a * %S' "$folder")))
}

# list_databases SIDE [CONDITION] prints lines of "OID/NAME".
list_databases() {
    server_sql "$1" -c "SELECT oid || '/' || datname FROM pg_database
        WHERE datallowconn AND datconnlimit <> -2 AND datname !~ '[\r\n]' AND datname !~ '^(template0$|vmproxy_cutover)'
            AND ${2:-true} ORDER BY oid"
}

# for_each_database LIST COMMAND... appends each database's name and OID to the command.
for_each_database() {
    local entry
    local -a entries
    mapfile -t entries <<<"$1"
    for entry in "${entries[@]}"; do
        if [[ $entry ]]; then "${@:2}" "${entry#*/}" "${entry%%/*}"; fi
    done
}
