-- Prints whether this database has definitions of its own, and then statements that try its libraries and its privileges on the
-- catalog. These run no role's code.
SELECT oid >= 16384 OR EXISTS (SELECT FROM pg_depend WHERE objid >= 16384)
    OR EXISTS (SELECT FROM pg_db_role_setting WHERE setdatabase = d.oid)
FROM pg_database d WHERE datname = current_database();

-- A dump repeats changed privileges, but the target may lack the object, such as pg_start_backup.
SELECT format('GRANT %s TO CURRENT_USER;', privilege) FROM (
    SELECT tableoid, oid, 0, pronamespace, proacl, acldefault('f', proowner), 'EXECUTE ON FUNCTION ' || oid::regprocedure
    FROM pg_proc WHERE proacl IS NOT NULL
    UNION ALL
    SELECT tableoid, oid, 0, relnamespace, relacl, acldefault('r', relowner), 'SELECT ON ' || oid::regclass
    FROM pg_class WHERE relacl IS NOT NULL
    UNION ALL
    SELECT c.tableoid, c.oid, attnum, relnamespace, attacl, '{}', format('SELECT (%I) ON %s', attname, c.oid::regclass)
    FROM pg_attribute JOIN pg_class c ON c.oid = attrelid WHERE attacl IS NOT NULL
) objects (classoid, objoid, objsubid, namespace, acl, usual, privilege)
    LEFT JOIN pg_init_privs USING (classoid, objoid, objsubid), coalesce(initprivs, usual) initial
WHERE objoid < 16384 AND namespace = 'pg_catalog'::regnamespace AND NOT (acl @> initial AND acl <@ initial) ORDER BY 1;

-- Creating a C function loads its library. An extension names its own.
SELECT format('CREATE OR REPLACE FUNCTION pg_temp.%I() RETURNS void LANGUAGE c AS %L, %L;', proname, probin, prosrc)
FROM pg_proc p WHERE oid >= 16384 AND probin IS NOT NULL AND NOT pg_is_other_temp_schema(pronamespace)
    AND NOT EXISTS (SELECT FROM pg_depend WHERE (classid, objid, deptype) = (p.tableoid, p.oid, 'e')) ORDER BY 1;
