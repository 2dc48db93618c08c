#!/bin/bash
# Stops writes that bypass the node's network fence: those on the socket and the guest's loopback, and of background workers.
# shellcheck source=lib/options.sh
. "${0%/*}/lib/options.sh"
[[ -f $sockets/postgresql.conf && $(<"$sockets/postgresql.conf") == *"$fence"* ]] || exit 0

end_sessions() {
    unset PGSERVICE PGHOSTADDR
    export PGOPTIONS='--role=none --search_path=pg_catalog --statement_timeout=0' PGAPPNAME='vmproxy_cutover deactivate'
    export PGPASSWORD=$password
    for database in postgres template1 vmproxy_cutover; do
        "$bin/psql" -Xqw -h "$sockets" -p "$port" -U "$superuser" -v ON_ERROR_STOP=1 -f "$recipe/sql/end-sessions.sql" \
            $database && return
    done
    return 1
}

if [[ ! -L $fence ]]; then
    # A session with temporary tables commits when it exits. Behind the fence, that commit would wait forever.
    [[ ! -f $data/postmaster.pid ]] || end_sessions || true
    ln -s "$recipe/inactive.conf" "$fence"
    sync "$state"
fi
[[ -f $data/postmaster.pid ]] || exit 0
reload

# An open transaction stays writable, and a session may have overridden the default.
end_sessions || fail "Cannot end the sessions of version $VM_VERSION. See Get-VmLog."
