#!/bin/bash
# Prints the roles, settings and schemas of all cases, without what depends on the server's version.
# Replication changes replica identities while it lasts, so they have a case of their own.
set -euo pipefail
"$TEST_NEWER_BIN/pg_dumpall" --host=/tmp/postgresql --schema-only |
    sed -zE 's/\nALTER TABLE ONLY ("[^"]*"|[^";])* (SET \(pg_attver=[0-9]+\)|REPLICA IDENTITY [a-zA-Z_ ]+);//g
        s/pg_attver=[0-9]+, |,\n +multirange_type_name = [^\n]*|\n +(UN)?LOGGED| NO INDENT//g
        s/UNLOGGED (TABLE unlogged_partitioned_table\.events )/\1/' |
    sed -E '/^(--|\\(un)?restrict |$)|NOT NULL/d; s/( WITH|,) INHERIT \w+| GRANTED BY \w+|,$//g' |
    sort
