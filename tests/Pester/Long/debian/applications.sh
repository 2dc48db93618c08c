#!/bin/bash
# Runs on the stock host. Creates the workload's tables and a wiki, and changes no setting of the servers.
# usage: applications.sh PASSWORD    /tmp has postgresql.sql and mysql.sql.
set -euo pipefail
cd /
password=$1
PGPASSWORD=$password runuser -u postgres -- psql -Xq -v ON_ERROR_STOP=1 -f /tmp/postgresql.sql \
    -c 'RESET ROLE; CREATE EXTENSION ip4r' \
    -c "CREATE TABLE names AS SELECT md5(i::text) AS name, ('10.0.0.0'::ip4 + i) AS ip FROM generate_series(1, 10000) i" \
    -c 'CREATE UNIQUE INDEX ON names (name); CREATE INDEX ON names (name COLLATE "de-x-icu")' \
    -c 'ALTER TABLE names ADD PRIMARY KEY (ip)'
mariadb -e "CREATE USER shop IDENTIFIED BY '$password'; CREATE USER wiki@localhost IDENTIFIED BY '$password';
    CREATE DATABASE wiki; GRANT ALL ON wiki.* TO wiki@localhost"
mariadb </tmp/mysql.sql
php /usr/share/mediawiki/maintenance/install.php --dbname wiki --dbuser wiki --dbpass "$password" --pass "$password" \
    --server http://localhost --scriptpath /mediawiki --confpath /etc/mediawiki Wiki admin
# shellcheck disable=SC2016
echo '$wgRateLimits = [];' >>/etc/mediawiki/LocalSettings.php
chmod 644 /etc/mediawiki/LocalSettings.php
printf '%s\n' 'APT::Get::Assume-Yes "true";' 'DPkg::Options { "--force-confdef"; "--force-confold"; };' >/etc/apt/apt.conf.d/yes
# The less careful answer.
echo 'postgresql postgresql/auto_upgrade boolean true' | debconf-set-selections
