-- Prints the objects that a later major version rejects or changes, as observe.sql does, whose views it needs. A trial restore
-- finds most of them too, but does not run for every database.
\getenv removed REMOVED_BUILT_INS

WITH removed AS MATERIALIZED (
    SELECT * FROM json_to_recordset(:'removed') AS r (name text, pattern text)
), definitions (class, id, subid, tree, is_immutable) AS NOT MATERIALIZED (
    SELECT 'pg_class'::regclass::oid, ev_class, 0, concat(ev_qual, ev_action), false FROM pg_rewrite WHERE ev_class >= 16384
    UNION ALL
    SELECT 'pg_class'::regclass, adrelid, adnum, adbin::text, attgenerated <> ''
    FROM pg_attrdef JOIN pg_attribute ON (attrelid, attnum) = (adrelid, adnum)
    UNION ALL
    SELECT 'pg_class'::regclass, indexrelid, 0, concat(indexprs, indpred), true FROM pg_index WHERE indisvalid
    UNION ALL
    SELECT 'pg_class'::regclass, partrelid, 0, partexprs::text, true FROM pg_partitioned_table
    UNION ALL
    SELECT 'pg_class'::regclass, relation, attnum, format(':row %s ', type), false FROM stored_columns WHERE typtype = 'c'
    UNION ALL
    SELECT tableoid, oid, 0, conbin::text, false FROM pg_constraint
    UNION ALL
    SELECT tableoid, oid, 0, concat(polqual, polwithcheck), false FROM pg_policy
    UNION ALL
    SELECT tableoid, oid, 0, tgqual::text, false FROM pg_trigger
    UNION ALL
    SELECT tableoid, oid, 0, concat(proargdefaults, CASE prosrc WHEN '' THEN to_jsonb(p) ->> 'prosqlbody' END,
        (SELECT string_agg(format(':type %s ', type), '') FROM unnest(prorettype || proargtypes::oid[]) type),
        (SELECT string_agg(format(':setting %s ', lower(split_part(entry, '=', 1))), '') FROM unnest(proconfig) entry)), false
    FROM pg_proc p WHERE oid >= 16384
), suspects AS MATERIALIZED (
    SELECT * FROM definitions WHERE tree ~ (SELECT string_agg(DISTINCT substring(pattern, '^\S+ \S+ '), '|') FROM removed)
), array_functions AS (
    SELECT oid FROM pg_proc WHERE oid < 16384 AND 'anyarray'::regtype = ANY (proargtypes)
        AND proname ~ '^(array_(append|prepend|cat|positions?|remove|replace)|width_bucket)$'
), found (trait, class, id, subid, cause) AS (
    SELECT 'RemovedBuiltIn', class, id, subid, ' uses ' || string_agg(DISTINCT name, ' and ')
    FROM suspects JOIN removed ON tree ~ pattern GROUP BY 2, 3, 4
    UNION ALL
    SELECT *, '' FROM (
        SELECT 'KeyCollation', 'pg_class'::regclass::oid, indexrelid, 0 FROM pg_constraint JOIN pg_index ON indexrelid = conindid
        WHERE contype IN ('p', 'u') AND EXISTS (
            SELECT FROM unnest(indkey::int2[], indcollation::oid[]) k (number, id) JOIN pg_attribute ON attnum = number
            WHERE attrelid = indrelid AND attcollation <> k.id)
        UNION ALL
        SELECT 'PostfixOperator', tableoid, oid, 0 FROM pg_operator WHERE oprright = 0 AND oprcode <> 0
        UNION ALL
        SELECT 'ArrayFunction', 'pg_proc'::regclass, aggfnoid, 0 FROM pg_aggregate
        WHERE aggtranstype = ANY ('{anyarray,anyelement}'::regtype[])
            AND ARRAY[aggtransfn, aggfinalfn, aggcombinefn]::oid[] && ARRAY(TABLE array_functions)
        UNION ALL
        SELECT 'ArrayFunction', tableoid, oid, 0 FROM pg_operator
        WHERE oprleft = ANY ('{anyarray,anyelement}'::regtype[]) AND oprcode IN (TABLE array_functions)
        UNION ALL
        SELECT 'Conversion', tableoid, oid, 0 FROM pg_conversion
        UNION ALL
        SELECT 'SequenceColumn', 'pg_class'::regclass, attrelid, attnum
        FROM pg_attribute JOIN pg_class ON reltype = atttypid WHERE relkind = 'S' AND reltype <> 0
        UNION ALL
        SELECT 'IntervalText', class, id, subid FROM definitions
        WHERE is_immutable AND tree ~ '\{COERCEVIAIO :arg \{\w+ [^{}]*:(var|funcresult|opresult)type 1186 '
        UNION ALL
        SELECT 'GeneratedChild', 'pg_class'::regclass, inhrelid, child.attnum
        FROM pg_inherits JOIN pg_attribute parent ON parent.attrelid = inhparent
            JOIN pg_attribute child ON (child.attrelid, child.attname) = (inhrelid, parent.attname)
        WHERE child.attgenerated <> parent.attgenerated AND NOT child.attisdropped
        UNION ALL
        SELECT 'PartitionIdentity', c.tableoid, c.oid, attnum FROM pg_attribute JOIN pg_class c ON c.oid = attrelid
        WHERE relispartition AND relkind IN ('r', 'p', 'f') AND attidentity <> '' AND NOT attisdropped
        UNION ALL
        SELECT 'ForeignKeyCollation', k.tableoid, k.oid, 0 FROM pg_constraint k WHERE conparentid = 0 AND EXISTS (
            SELECT FROM unnest(conkey, confkey) pair (own, other)
                JOIN pg_attribute a ON (a.attrelid, a.attnum) = (conrelid, own)
                JOIN pg_attribute b ON (b.attrelid, b.attnum) = (confrelid, other)
                JOIN pg_collation l ON l.oid IN (a.attcollation, b.attcollation)
            WHERE a.attcollation <> b.attcollation AND NOT collisdeterministic)
        UNION ALL
        SELECT 'UnloggedReference', k.tableoid, k.oid, 0
        FROM pg_constraint k JOIN pg_class own ON own.oid = conrelid JOIN pg_class other ON other.oid = confrelid
        WHERE conparentid = 0 AND (own.relkind, other.relkind, other.relpersistence) = ('p', 'r', 'u')
        UNION ALL
        SELECT 'NotNullName', k.tableoid, k.oid, 0
        FROM pg_constraint k JOIN pg_class c ON c.oid = conrelid JOIN pg_attribute ON attrelid = conrelid AND attnotnull
        WHERE contype = 'c' AND NOT convalidated AND conname = format('%s_%s_not_null', relname, attname)
    ) plain
)
-- A dump leaves out temporary objects, and the target creates an extension's own.
SELECT trait, 0, translate(format('%s %s in database %I%s', type, identity, current_database(), cause), E'\r\n', '  ')
FROM found, pg_identify_object(class, id, subid)
WHERE id >= 16384 AND concat(schema) !~ '^(pg_temp_|vmproxy_cutover$)' AND identity !~ ' on pg_temp'
    AND NOT EXISTS (SELECT FROM pg_depend WHERE (classid, objid, deptype) = (class, id, 'e'))
ORDER BY 1, 3;
