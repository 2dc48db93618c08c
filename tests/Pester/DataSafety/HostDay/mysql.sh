# shellcheck shell=bash disable=SC2034,SC2154
# Debian's MariaDB, for jobs.sh.
unit=mariadb awaited=mariadb.service package=mariadb-server process=mariadbd user=mysql rotation=mariadb
data=/var/lib/mysql socket=/run/mysqld/mysqld.sock tls=(-connect 127.0.0.1:3306 -starttls mysql)
configuration=/etc/mysql/mariadb.conf.d/70-day.cnf edit='max_connections = 77'

sql() { mariadb -Ne "$1"; }

start_server() {
    rm -rf $data
    install -d -o mysql -g mysql $data
    install -d -o mysql -g adm -m 2750 /var/log/mysql
    printf '%s\n' '[mariadbd]' "ssl_cert = $certificate" "ssl_key = $key" slow_query_log \
        'log_bin = /var/log/mysql/mysql-bin' 'slow_query_log_file = /var/log/mysql/slow.log' >/etc/mysql/mariadb.conf.d/70-day.cnf
    mariadb-install-db --user=mysql --skip-test-db
    # The package has this alias, which a testbed leaves out.
    ln -s /lib/systemd/system/mariadb.service /etc/systemd/system/mysql.service
    systemctl enable --now $unit
    sql 'CREATE SCHEMA shop; CREATE TABLE shop.written (name char(60) KEY)'
}

write_key() { sql "REPLACE shop.written VALUE ('$1')"; }
read_keys() { sql 'SELECT name FROM shop.written ORDER BY 1'; }
delete_keys() { sql 'DELETE FROM shop.written'; }
flush_keys() { :; }
reload_certificate() { sql 'FLUSH SSL'; }
has_edit() { [[ $(sql 'SELECT @@max_connections') = 77 ]]; }
admit() { sql "CREATE USER $1@localhost IDENTIFIED VIA unix_socket"; }
reject() { sql "DROP USER $1@localhost"; }
log_in() { runuser -u "$1" -- mariadb -e 'DO 0'; }
check_log() { sql "SET long_query_time = 0; DO 'day$$'; DO 0" && grep -q "day$$" /var/log/mysql/slow.log; }
adapt_configuration() { install -d -o mysql /var/log/mysql; }
