-- Classifies a database's tables, with objects in :schema. Tables whose OID or trait is in :avoided are not replicated.
\if :{?avoided}
\else
    \set avoided {}
\endif
CREATE VIEW :schema.user_relations AS
SELECT oid::regclass AS relation, relkind, relpersistence, relreplident
FROM pg_class
WHERE oid >= 16384 AND relpersistence <> 't' AND relnamespace IS DISTINCT FROM to_regnamespace('vmproxy_cutover');

-- Whether equal values of a type are also identical. That is not so for 1.0 and 1.00, 0 and -0, or '1 day' and '24 hours'.
CREATE FUNCTION :schema.has_exact_equality(type_id oid, modifier int, collation_id oid) RETURNS boolean LANGUAGE sql AS $$
    WITH RECURSIVE parts (id, modifier, collation_id) AS (
        SELECT type_id, modifier, collation_id
        UNION
        SELECT part.* FROM parts p JOIN pg_type t ON t.oid = p.id, LATERAL (
            SELECT typbasetype, typtypmod, p.collation_id WHERE typtype = 'd'
            UNION ALL
            SELECT typelem, p.modifier, p.collation_id WHERE typtype = 'b' AND typinput = 'array_in'::regproc
            UNION ALL
            SELECT atttypid, atttypmod, attcollation FROM pg_attribute
            WHERE attrelid = typrelid AND attnum > 0 AND NOT attisdropped
        ) part
    )
    SELECT bool_and(collisdeterministic IS NOT FALSE AND (
        typtype IN ('d', 'c', 'e') OR typinput = 'array_in'::regproc
        OR (id = ANY ('{numeric,bpchar}'::regtype[]) AND modifier >= 0)
        OR id = ANY ('{bool,int2,int4,int8,oid,money,name,text,varchar,bytea,bit,varbit,uuid,inet,cidr,macaddr,macaddr8,pg_lsn,
            date,time,timetz,timestamp,timestamptz,int4range,int8range,daterange,tsrange,tstzrange}'::regtype[])))
    FROM parts JOIN pg_type t ON t.oid = id LEFT JOIN pg_collation c ON c.oid = collation_id
$$;

-- The conditions of KnownBugs.cs that a table or index meets.
CREATE FUNCTION :schema.traits(relation regclass) RETURNS SETOF text LANGUAGE sql AS $$
    SELECT DISTINCT trait
    FROM pg_class c JOIN pg_attribute a ON attrelid = c.oid AND attnum > 0 LEFT JOIN pg_type t ON t.oid = atttypid, LATERAL (
        -- Without these, the subscriber finds a row by all its columns.
        SELECT array_agg(k) AS key_columns FROM pg_index, unnest(indkey) k
        WHERE indrelid = c.oid AND (indisprimary OR indisreplident) AND indimmediate
    ) keys, LATERAL (VALUES
        (relkind = 'r' AND attisdropped AND key_columns IS NULL, 'DroppedColumn'),
        (relkind = 'r' AND atthasmissing AND (key_columns IS NULL OR attnum = ANY (key_columns)), 'AddedDefault'),
        (relkind = 'r' AND key_columns IS NULL AND attnum = 1
            AND EXISTS (SELECT FROM pg_index WHERE indrelid = c.oid AND NOT indisvalid), 'InvalidIndex'),
        (relkind = 'r' AND attgenerated = 's', 'GeneratedColumn'),
        (relkind = 'i' AND typname ~ '^_?ltree', 'LtreeIndex'),
        (relkind = 'i' AND typname = 'interval', 'IntervalIndex'),
        (relkind = 'i' AND typname = 'bpchar' AND atttypmod < 0, 'BpcharIndex')
    ) conditions (holds, trait)
    WHERE c.oid = relation AND holds
$$;

-- Says why logical replication cannot carry a table; null if it can.
CREATE FUNCTION :schema.replication_obstacle(
    relation regclass, own_schema text DEFAULT :'schema', avoided text[] DEFAULT :'avoided'
) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
    inexact text;
    bug text;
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
    IF relation::oid::text = ANY (avoided) THEN
        RETURN 'replication would run a role''s function as a superuser';
    END IF;
    IF avoided <> '{}' THEN
        EXECUTE format('SELECT min(t) FROM %s.traits($1) t WHERE t = ANY ($2)', own_schema) INTO bug USING relation, avoided;
    END IF;
    IF bug IS NOT NULL THEN
        RETURN 'replication bug: ' || lower(regexp_replace(bug, '(?<=.)(?=[A-Z])', ' ', 'g'));
    END IF;
    -- The target finds a row by its primary key, whatever the replica identity is.
    IF key_columns IS NOT NULL
        OR EXISTS (SELECT FROM pg_constraint WHERE conrelid = relation AND contype = 'p' AND NOT condeferrable)
    THEN
        RETURN NULL;
    END IF;
    -- Without a key, it changes the first row that is equal to the old one.
    -- Planning a query of the table itself would run the functions of its indexes as the superuser.
    EXECUTE format('SELECT DISTINCT 1, (NULL::%s).* LIMIT 0', relation);
    IF NOT EXISTS (
        SELECT FROM pg_constraint WHERE conrelid = relation AND contype = 'u' AND NOT condeferrable
            AND (SELECT bool_and(attnotnull) FROM pg_attribute WHERE attrelid = relation AND attnum = ANY (conkey))
    ) THEN
        EXECUTE format('SELECT min(attname::text) FROM pg_attribute WHERE attrelid = $1 AND attnum > 0 AND NOT attisdropped
            AND NOT %s.has_exact_equality(atttypid, atttypmod, attcollation)', own_schema) INTO inexact USING relation;
    END IF;
    RETURN 'no key, and different values of column ' || quote_ident(inexact) || ' can be equal';
EXCEPTION WHEN undefined_function OR feature_not_supported THEN
    RETURN 'no key, and a column type without equality';
END $$;

\ir foreign-code.sql
