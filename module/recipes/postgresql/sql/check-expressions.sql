-- Prints ExpressionFacts as a line of JSON, about the expressions that a server evaluates when it loads or replicates a row.
-- It has no search path then, and since 17 none while it builds an index. Neither has this session. Needs as-owner.sql.
SET check_function_bodies = on;

CREATE TEMPORARY TABLE expressions AS
SELECT *, ARRAY(SELECT DISTINCT m[1]::oid FROM regexp_matches(tree, ':(?:op)?funcid (\d+)', 'g') m) AS roots
FROM (
    SELECT format('generated column %s.%I', adrelid::regclass, attname), adrelid, NULL::name, pg_get_expr(adbin, adrelid),
        adbin::text, false
    FROM pg_attrdef JOIN pg_attribute ON (attrelid, attnum) = (adrelid, adnum) WHERE attgenerated <> ''
    UNION ALL
    SELECT 'index ' || indexrelid::regclass, indrelid, NULL, pg_get_expr(tree, indrelid), tree::text, false
    FROM pg_index, LATERAL (VALUES (indexprs), (indpred)) trees (tree) WHERE tree IS NOT NULL
    UNION ALL
    SELECT 'the partition key of ' || partrelid::regclass, partrelid, NULL, pg_get_expr(partexprs, partrelid), partexprs::text,
        false
    FROM pg_partitioned_table WHERE partexprs IS NOT NULL
    UNION ALL
    SELECT format('statistics object %I', stxname), stxrelid, NULL, 'true', to_jsonb(s) ->> 'stxexprs', false
    FROM pg_statistic_ext s
    UNION ALL
    SELECT format('constraint %I on %s', conname, conrelid::regclass), conrelid, NULL, pg_get_expr(conbin, conrelid),
        conbin::text, convalidated
    FROM pg_constraint WHERE contype = 'c' AND conrelid <> 0
    UNION ALL
    SELECT format('constraint %I of domain %s', conname, contypid::regtype), attrelid, attname,
        CASE atttypid WHEN t.oid THEN pg_get_expr(conbin, 0) ELSE 'true' END, conbin::text, convalidated
    FROM pg_constraint JOIN pg_type t ON t.oid = contypid JOIN pg_attribute ON atttypid IN (t.oid, typarray)
    WHERE contype = 'c'
) found (object, relation, domain_column, expression, tree, must_hold)
WHERE relation IN (SELECT relation FROM user_relations WHERE relkind IN ('r', 'p', 'm', 'c'));

-- The names in a function's body. They cover the branches that no row reaches, but a variable can be mistaken for an object.
CREATE FUNCTION pg_temp.names(body text) RETURNS TABLE (kind text, qualifier text, name text) LANGUAGE sql AS $f$
    SELECT CASE WHEN m[2] IS NOT NULL THEN 'type' WHEN m[5] = '(' THEN 'function' WHEN m[1] IS NOT NULL THEN 'table' END,
        m[3], m[4]
    FROM regexp_matches(lower(regexp_replace(body, $$--[^\n]*|/\*([^*]|\*+[^*/])*\*+/|'[^']*'$$, ' ', 'g')),
        '(?:\m(from|join)\s+|(::)\s*)?(?:"?(\w+)"?\.)?"?(\w+)"?\s*(\(?)', 'g') m
$f$;

SELECT ARRAY(SELECT relowner FROM pg_class JOIN expressions ON relation = oid
    UNION SELECT proowner FROM pg_proc WHERE oid >= 16384 AND EXISTS (SELECT FROM expressions WHERE 16384 <= ANY (roots))
) AS owners \gset
CALL pg_temp.prepare_roles(:'owners');

BEGIN READ ONLY;
WITH RECURSIVE functions AS MATERIALIZED (
    SELECT f.oid, lower(proname) AS name, proowner, prosrc, lanname, lanvalidator, lanname NOT IN ('c', 'internal') AS has_body,
        EXISTS (SELECT FROM unnest(proconfig) entry WHERE starts_with(entry, 'search_path=')) AS has_path,
        EXISTS (SELECT FROM pg_depend WHERE (classid, objid, deptype) = ('pg_proc'::regclass, f.oid, 'e')) AS is_extension
    FROM pg_proc f JOIN pg_language l ON l.oid = prolang WHERE f.oid >= 16384
), reached (root, oid) AS (
    SELECT DISTINCT f, f FROM expressions, unnest(roots) f WHERE f >= 16384
    UNION
    SELECT root, called.oid FROM reached JOIN functions f USING (oid), LATERAL (
        SELECT g.oid FROM pg_temp.names(f.prosrc) n JOIN functions g USING (name) WHERE kind = 'function' AND NOT g.is_extension
        UNION
        SELECT refobjid FROM pg_depend WHERE (classid, objid, refclassid) = ('pg_proc'::regclass, f.oid, 'pg_proc'::regclass)
    ) called
    WHERE has_body AND NOT has_path
), bodies AS MATERIALIZED (
    SELECT oid, has_path, CASE WHEN NOT has_path THEN coalesce(
        -- Parsing a literal can run the check of a domain.
        CASE WHEN lanname IN ('sql', 'plpgsql') THEN
            pg_temp.try_as(proowner, format('SELECT %s(%s)', lanvalidator::regproc, oid)) END,
        (SELECT min(format('%s %s has no schema', kind, n.name)) FROM pg_temp.names(prosrc) n
        WHERE NOT is_extension AND qualifier IS NULL AND n.name NOT IN (SELECT word FROM pg_get_keywords()) AND CASE kind
            WHEN 'function' THEN (SELECT bool_and(pronamespace <> 11) FROM pg_proc WHERE proname = n.name::name)
            WHEN 'table' THEN (SELECT bool_and(relnamespace <> 11) FROM pg_class WHERE relname = n.name::name)
            WHEN 'type' THEN (SELECT bool_and(typnamespace <> 11) FROM pg_type WHERE typname = n.name::name)
        END)) END AS error,
        NOT is_extension AND EXISTS (
            SELECT FROM pg_temp.names(prosrc) n JOIN pg_class c ON relname = n.name::name WHERE kind = 'table' AND c.oid >= 16384
        ) AS reads_table
    FROM functions f WHERE has_body AND oid IN (SELECT oid FROM reached)
), tried AS MATERIALIZED (
    SELECT object, culprits, reads_table, must_hold, coalesce(
            error,
            pg_temp.try_on(relation, format('SELECT left(max(ROW(%s)::text), 0) FROM %s', expression, sample)),
            pg_temp.try_on(relation, format('SELECT left(max(ROW(%s)::text), 0) FROM %s', expression, made_up))) AS error,
        must_hold AND pg_temp.try_on(relation, format('SELECT bool_or(NOT (%s)) FROM %s', expression, sample)) = 'true'
            AS is_violated
    FROM expressions, LATERAL (
        SELECT min(error) AS error, bool_or(reads_table) AS reads_table,
            coalesce(array_agg(DISTINCT oid) FILTER (WHERE error IS NOT NULL),
                array_agg(DISTINCT oid) FILTER (WHERE NOT has_path), roots) AS culprits
        FROM reached JOIN bodies USING (oid) WHERE root = ANY (roots)
    ) found, LATERAL (
        -- An expression refers to the whole row by the table's name.
        SELECT relname AS alias FROM pg_class WHERE oid = relation
    ) named, LATERAL (
        SELECT format('(SELECT %s FROM ONLY %s LIMIT 1000) %I', coalesce(quote_ident(domain_column) || ' AS value', '*'),
                relation::regclass, alias) AS sample,
            format('(SELECT %s) %I', string_agg(format('CAST(%L AS %s) AS %I',
                CASE typcategory WHEN 'S' THEN 'a' WHEN 'N' THEN '1' END, format_type(atttypid, atttypmod),
                CASE attname WHEN domain_column THEN 'value' ELSE attname END), ', '), alias) AS made_up
        FROM pg_attribute JOIN pg_type t ON t.oid = atttypid
        WHERE attrelid = relation AND attnum > 0 AND attname = coalesce(domain_column, attname)
    ) sources
    WHERE 16384 <= ANY (roots) OR (must_hold AND (tree ~ 'SQLVALUEFUNCTION'
        OR EXISTS (SELECT FROM pg_proc WHERE oid = ANY (roots) AND provolatile <> 'i')))
), violated (object) AS (
    SELECT format('constraint %I on %s', conname, conrelid::regclass)
    FROM pg_constraint JOIN user_relations ON relation = conrelid
    WHERE CASE WHEN contype <> 'c' OR convalidated OR relkind <> 'r' OR pg_table_size(conrelid) >> 20 > :limit_mb THEN false
        WHEN pg_temp.replication_obstacle(conrelid) IS NOT NULL THEN 'true' = pg_temp.try_on(conrelid,
            format('SELECT bool_or(NOT (%s)) FROM ONLY %s', pg_get_expr(conbin, conrelid), conrelid::regclass))
    END AND NOT (SELECT datistemplate FROM pg_database WHERE datname = current_database())
)
SELECT to_json(facts) FROM (SELECT
    ARRAY(SELECT json_build_object('name', object, 'error', error, 'signatures', culprits::regprocedure[],
            'functions', ARRAY(SELECT name FROM functions WHERE oid = ANY (culprits)))
        FROM tried WHERE error IS NOT NULL) AS failing,
    ARRAY(SELECT object FROM tried WHERE is_violated AND error IS NULL) AS violated,
    ARRAY(SELECT object FROM tried WHERE reads_table AND must_hold AND error IS NULL) AS reading_tables,
    ARRAY(TABLE violated) AS violated_unstreamed,
    ARRAY(SELECT object FROM expressions WHERE domain_column IS NOT NULL AND NOT must_hold) AS unvalidated_domains
) facts;
ROLLBACK;
