#!/bin/sh
# Makes /tmp/late like the folder of programs $1. Its pg_dump runs between the statements $3 and $4 if it gets the option $2.
set -eu
rm -rf /tmp/late
mkdir /tmp/late
ln -s "$1"/* /tmp/late
rm /tmp/late/pg_dump
printf '%s' "$3" >/tmp/late/before.sql
printf '%s' "$4" >/tmp/late/after.sql
cat >/tmp/late/pg_dump <<SCRIPT
#!/bin/sh -e
case "\$PGDATABASE \$*" in postgres*$2*) ;; *) exec $1/pg_dump "\$@" ;; esac
ddl() { PGAPPNAME=psql $1/psql -Xq -v ON_ERROR_STOP=1 -c 'SET ROLE app' -f "/tmp/late/\$1.sql" </dev/null; }
ddl before
$1/pg_dump "\$@"
ddl after
SCRIPT
chmod +x /tmp/late/pg_dump
