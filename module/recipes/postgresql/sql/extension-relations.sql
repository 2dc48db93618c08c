-- The tables and sequences that belong to extensions. CREATE EXTENSION fills them, and pg_dump copies at most some rows.
-- The members of plpgsql are the recipe's own.
CREATE TEMPORARY VIEW extension_relations AS
SELECT c.oid::regclass AS relation, relkind, relreplident, extname, extversion, ARRAY(
    SELECT attname::text FROM pg_attribute
    WHERE attrelid = c.oid AND attnum > 0 AND NOT attisdropped AND attgenerated = '' ORDER BY attnum
) AS columns
FROM pg_extension e JOIN pg_depend ON (classid, refobjid, deptype) = ('pg_class'::regclass, e.oid, 'e')
    JOIN pg_class c ON c.oid = objid
WHERE relkind IN ('r', 'S') AND extname <> 'plpgsql';
