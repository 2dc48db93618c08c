-- Prints the RoleCode of this database, as a line of JSON. Needs tables.sql and as-owner.sql.
SELECT ARRAY(SELECT relowner FROM pg_temp.foreign_expressions JOIN pg_class ON oid = relation WHERE is_in_definition)
AS owners \gset
CALL pg_temp.prepare_roles(:'owners');

CREATE FUNCTION pg_temp.count_calls() RETURNS numeric LANGUAGE sql AS $$
    SELECT coalesce(sum(pg_stat_get_xact_function_calls(p.oid)), 0) FROM pg_proc p JOIN pg_roles r ON r.oid = proowner
    WHERE p.oid >= 16384 AND NOT rolsuper AND pronamespace <> pg_my_temp_schema()
$$;

-- The planner calls a function whose arguments are constant, also inside one that it inlines. This lets the table's owner plan
-- the expressions, and counts the calls. A call that fails is not counted.
CREATE FUNCTION pg_temp.runs_when_planned(relation oid) RETURNS boolean LANGUAGE plpgsql SET track_functions = 'all' AS $$
DECLARE
    calls numeric := pg_temp.count_calls();
    result text := pg_temp.try_on(relation, (
        SELECT format('SELECT count(ROW(%s)) FROM unnest(%L::%s[]) %I', (
            SELECT string_agg(pg_get_expr(tree, relation), ', ') FROM (
                SELECT conbin FROM pg_constraint WHERE conrelid = relation AND conrelid IN (
                    SELECT f.relation FROM pg_temp.foreign_expressions f WHERE kind = 'Check' AND is_in_definition)
                UNION ALL SELECT adbin FROM pg_attrdef JOIN pg_attribute ON (attrelid, attnum) = (adrelid, adnum)
                    WHERE adrelid = relation AND attgenerated <> ''
                UNION ALL SELECT indexprs FROM pg_index WHERE indrelid = relation
                UNION ALL SELECT indpred FROM pg_index WHERE indrelid = relation
                UNION ALL SELECT partexprs FROM pg_partitioned_table WHERE partrelid = relation
            ) trees (tree)), '{}', reltype::regtype, relname)
        FROM pg_class WHERE oid = relation));
BEGIN
    RETURN result IS DISTINCT FROM '0' OR pg_temp.count_calls() <> calls;
END $$;

BEGIN READ ONLY;
WITH planned AS MATERIALIZED (
    SELECT relation FROM (SELECT DISTINCT relation FROM pg_temp.foreign_expressions WHERE is_in_definition) tables
    WHERE CASE WHEN relation IS NOT NULL THEN pg_temp.runs_when_planned(relation) END
), constants AS MATERIALIZED (
    -- Restoring a constant parses it, which runs the checks of the domains in it.
    SELECT id[1]::oid AS type FROM (
        SELECT adbin::text FROM pg_attrdef
        UNION ALL SELECT conbin::text FROM pg_constraint WHERE oid >= 16384
        UNION ALL SELECT concat(indexprs, indpred) FROM pg_index
        UNION ALL SELECT concat(ev_qual, ev_action) FROM pg_rewrite WHERE oid >= 16384
        UNION ALL SELECT concat(polqual, polwithcheck) FROM pg_policy
        UNION ALL SELECT tgqual::text FROM pg_trigger
        UNION ALL SELECT concat(proargdefaults, to_jsonb(p) ->> 'prosqlbody') FROM pg_proc p WHERE oid >= 16384
        UNION ALL SELECT typdefaultbin::text FROM pg_type
        UNION ALL SELECT relpartbound::text FROM pg_class
        UNION ALL SELECT partexprs::text FROM pg_partitioned_table
        UNION ALL SELECT to_jsonb(s) ->> 'stxexprs' FROM pg_statistic_ext s
        UNION ALL SELECT to_jsonb(r) ->> 'prqual' FROM pg_publication_rel r
        UNION ALL SELECT ':consttype ' || atttypid FROM pg_attribute WHERE atthasmissing
        UNION ALL SELECT ':consttype ' || aggtranstype FROM pg_aggregate WHERE agginitval IS NOT NULL
        UNION ALL SELECT ':consttype ' || aggmtranstype FROM pg_aggregate WHERE aggminitval IS NOT NULL
    ) trees (tree), regexp_matches(tree, ':consttype (\d+)', 'g') id
    WHERE EXISTS (SELECT FROM pg_temp.foreign_expressions WHERE type IS NOT NULL)
)
SELECT to_json(ARRAY(SELECT to_json(code) FROM (
    SELECT DISTINCT author, kind, CASE WHEN relkind IN ('r', 'm') THEN c.oid::bigint ELSE 0 END AS relation,
        CASE relkind WHEN 'r' THEN pattern END AS pattern, coalesce(pg_table_size(c.oid), 0) AS bytes,
        kind = 'Statistics' OR (is_in_definition AND (f.relation IN (TABLE planned) OR type IN (TABLE constants))) IS TRUE
            AS runs_in_definition,
        CASE WHEN relkind = 'r' AND NOT (SELECT datistemplate FROM pg_database WHERE datname = current_database())
            THEN pg_temp.replication_obstacle(c.oid) IS NULL ELSE false END AS is_streamed,
        -- pg_dump gets its patterns in UTF-8.
        (pg_temp.owner_can_write(c.oid) AND (pattern ~ '^[ -~]*$' OR getdatabaseencoding() = 'UTF8')) IS TRUE AS owner_can_load,
        (SELECT pg_temp.owners_can_apply()) AND c.oid IN (TABLE pg_temp.exposed_tables) IS NOT TRUE AS owner_can_apply
    FROM pg_temp.foreign_expressions f LEFT JOIN pg_class c ON c.oid = f.relation
        LEFT JOIN pg_namespace n ON n.oid = relnamespace,
        format('"%s"."%s"', replace(nspname, '"', '""'), replace(relname, '"', '""')) pattern
) code));
ROLLBACK;
