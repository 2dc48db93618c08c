-- Prints each tablespace's properties, and the databases, tables and indexes in it.
SELECT spcname, spcowner::regrole, spcacl, spcoptions, shobj_description(t.oid, 'pg_tablespace'),
    ARRAY(SELECT datname FROM pg_database WHERE dattablespace = t.oid ORDER BY 1),
    ARRAY(SELECT relname FROM pg_class WHERE reltablespace = t.oid AND relname !~ '^pg_' ORDER BY 1)
FROM pg_tablespace t WHERE spcname !~ '^pg_' ORDER BY 1;
