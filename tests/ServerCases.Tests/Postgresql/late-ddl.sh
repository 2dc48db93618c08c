#!/bin/sh
# Makes /tmp/late like the folder of programs $1. Its pg_dump runs between the statements $3 and $4 if it gets the option $2.
# Its psql runs after the statements $5 if it could export a trial's snapshot.
set -eu
programs=$1
rm -rf /tmp/late
mkdir /tmp/late
ln -s "$programs"/* /tmp/late

wrap() {
    rm "/tmp/late/$1"
    printf '%s' "$3" >"/tmp/late/$1-before.sql"
    printf '%s' "$4" >"/tmp/late/$1-after.sql"
    cat >"/tmp/late/$1" <<SCRIPT
#!/bin/sh -e
case "\$PGDATABASE \$*" in postgres*$2*) ;; *) exec $programs/$1 "\$@" ;; esac
ddl() { PGAPPNAME=psql $programs/psql -Xq -v ON_ERROR_STOP=1 -c 'SET ROLE app' -f "/tmp/late/$1-\$1.sql" </dev/null; }
ddl before
$programs/$1 "\$@"
ddl after
SCRIPT
    chmod +x "/tmp/late/$1"
}

wrap pg_dump "$2" "$3" "$4"
[ -z "$5" ] || wrap psql /tables.sql "$5" ''
