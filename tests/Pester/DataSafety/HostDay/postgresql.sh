# shellcheck shell=bash disable=SC2034,SC2154
# Debian's PostgreSQL, for jobs.sh.
unit=postgresql@15-main awaited=postgresql.service package=postgresql-15 process=postgres user=postgres rotation=postgresql-common
data=/var/lib/postgresql/15/main socket=/run/postgresql/.s.PGSQL.5432 tls=(-connect 127.0.0.1:5432 -starttls postgres)
rules=/etc/postgresql/15/main/pg_hba.conf
configuration=/etc/postgresql/15/main/postgresql.conf edit='shared_buffers = 77MB'

sql() { runuser -u postgres -- psql -XqAtc "$1"; }

start_server() {
    rm -rf /etc/postgresql/* /var/lib/postgresql/*
    pg_createcluster 15 main --port 5432 --locale C.UTF-8 -o ssl=on -o "ssl_cert_file=$certificate" \
        -o "ssl_key_file=$key" -- --no-sync
    systemctl daemon-reload
    systemctl enable --now postgresql
    systemctl start $unit
    sql 'CREATE TABLE written (name text PRIMARY KEY)'
}

write_key() { sql "INSERT INTO written VALUES ('$1') ON CONFLICT DO NOTHING"; }
read_keys() { sql 'SELECT name FROM written ORDER BY 1'; }
delete_keys() { sql 'DELETE FROM written'; }
flush_keys() { :; }
reload_certificate() { systemctl reload postgresql; }
has_edit() { [[ $(sql 'SHOW shared_buffers') = 77MB ]]; }
admit() { sql "CREATE ROLE $1 LOGIN"; }

# The server applies a reload a moment after the signal.
reject() {
    sed -i "1i local all $1 reject" $rules
    systemctl reload $unit
    for _ in {1..20}; do log_in "$1" || return 0; sleep 0.25; done
}

log_in() { runuser -u "$1" -- psql -XAtc 'SELECT 1' postgres; }

# The import's plan says that the file stops growing.
check_log() { sql "DO \$\$BEGIN RAISE LOG 'day$$'; END\$\$" && await_log "day$$" /var/log/postgresql/postgresql-15-main.log; }

adapt_configuration() {
    sed -i /VersionManager/d /etc/postgresql/15/main/*.conf
    [[ ! -d $data/data ]] || pg_conftool 15 main set data_directory $data/data
}
