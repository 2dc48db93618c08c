# shellcheck shell=bash disable=SC2034
# The recipe's options and their defaults. Every script starts with this file.
set -euo pipefail
shopt -s inherit_errexit
umask 077

fail() {
    echo "$*" >&2
    exit 1
}

# Prints the folder of the PostgreSQL that made the data directory, or else of the newest one installed.
find_programs() {
    local major='*' folder found=
    if [[ -r $data/PG_VERSION ]]; then read -r major <"$data/PG_VERSION"; fi
    for folder in /usr/pgsql-$major/bin /usr/lib/postgresql/$major/bin; do
        if [[ -x $folder/postgres ]]; then found=$folder/postgres; fi
    done
    [[ $found ]] || found=$(command -v postgres) || fail "PostgreSQL is not installed. Install it, or set POSTGRES_BIN."
    echo "${found%/*}"
}

reload() {
    local postmaster
    read -r postmaster <"$data/postmaster.pid"
    kill -HUP "$postmaster"
}

recipe=${BASH_SOURCE[0]%/lib/*}
[[ $recipe == /* ]] || recipe=$PWD/$recipe
state=${VM_STATE%%:*}
data=${PGDATA:-$state/data}
port=${POSTGRES_PORT:-5432}
superuser=${POSTGRES_USER:-postgres}
password=${POSTGRES_PASSWORD:-}
sockets=/tmp/postgresql
# The folders of sockets that the host's users reach, with ',' between them.
host_sockets=${POSTGRES_HOST_SOCKETS:-}
# After an import, this shared folder has a private socket of each version. The hooks then need no network login.
version_sockets=/run/postgresql-versions
[[ $host_sockets && -d $version_sockets ]] || version_sockets=
# While this link to inactive.conf exists, the server takes no writes.
fence=$state/inactive.conf
bin=${POSTGRES_BIN:-$(find_programs)}

[[ $port =~ ^[1-9][0-9]{0,4}$ ]] || fail "POSTGRES_PORT must be a port number, not '$port'."
[[ -x $bin/psql ]] || fail "User $(id -un) cannot run $bin/psql. Set POSTGRES_BIN to the folder of PostgreSQL's programs."
