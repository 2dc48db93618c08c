#!/bin/sh
# Puts a script that creates each application's database into a folder. Debian's packages are downloaded, not installed.
# usage: download.sh FOLDER [PAGILA_FOLDER]
set -eu
umask 022
mkdir "$1"
if [ -n "${2:-}" ]; then cat "$2/pagila-schema.sql" "$2/pagila-data.sql" >"$1/pagila.sql"; fi
cd "$1"
apt-get download mediawiki zabbix-server-pgsql
wiki=./usr/share/mediawiki/maintenance/postgres zabbix=usr/share/zabbix-server-pgsql
dpkg-deb --fsys-tarfile mediawiki_*.deb | tar -x $wiki
dpkg-deb -x zabbix*.deb .
cat $wiki/tables-generated.sql $wiki/tables.sql >mediawiki.sql
zcat $zabbix/schema.sql.gz $zabbix/images.sql.gz $zabbix/data.sql.gz >zabbix.sql
