-- Classifies a database's tables. The objects are created in :schema.
CREATE VIEW :schema.user_relations AS
SELECT oid::regclass AS relation, relkind, relpersistence, relreplident
FROM pg_class
WHERE oid >= 16384 AND relpersistence <> 't' AND relnamespace IS DISTINCT FROM to_regnamespace('vmproxy_cutover');

-- Says why logical replication cannot carry a table; null if it can.
CREATE FUNCTION :schema.replication_obstacle(relation regclass) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
    key_columns int2[] := (SELECT indkey FROM pg_index WHERE indexrelid = pg_get_replica_identity_index(relation));
BEGIN
    IF (SELECT relpersistence = 'u' FROM pg_class WHERE oid = relation) THEN
        RETURN 'unlogged';
    END IF;
    IF EXISTS (
        SELECT FROM pg_attribute
        WHERE attrelid = relation AND attgenerated <> '' AND (key_columns IS NULL OR attnum = ANY (key_columns))
    ) THEN
        RETURN 'no key without generated columns';
    END IF;
    IF key_columns IS NULL THEN
        EXECUTE format('SELECT DISTINCT 1, * FROM ONLY %s LIMIT 0', relation);
    END IF;
    RETURN NULL;
EXCEPTION WHEN undefined_function OR feature_not_supported THEN
    RETURN 'no key, and a column type without equality';
END $$;
