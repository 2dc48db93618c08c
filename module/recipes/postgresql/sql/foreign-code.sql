-- Finds the code of roles that are no superusers, and writes rows without running it as one. Part of tables.sql.

-- The stored expressions through which such a role can have code run. A type's code has one row without a relation, and one for
-- each table that uses the type. Some can also run when a definition is restored, or when a query of their table is planned.
CREATE FUNCTION :schema.foreign_code()
RETURNS TABLE (author text, relation oid, kind text, type oid, is_in_definition boolean, is_planned boolean) LANGUAGE sql AS $$
    WITH RECURSIVE trees (kind, tree, relation, type) AS (
        SELECT CASE contypid WHEN 0 THEN 'Check' ELSE 'Type' END, conbin::text, nullif(conrelid, 0), nullif(contypid, 0)
        FROM pg_constraint WHERE contype = 'c' AND oid >= 16384
        UNION ALL
        SELECT 'Type', ':funcid ' || rngsubdiff::oid, NULL, rngtypid FROM pg_range WHERE rngtypid >= 16384
        UNION ALL
        -- to_json and its relatives look for a cast.
        SELECT 'Type', ':funcid ' || castfunc, NULL, castsource FROM pg_cast
        WHERE oid >= 16384 AND (castcontext = 'i' OR casttarget = 'json'::regtype)
        UNION ALL
        SELECT 'Generated', adbin::text, adrelid, NULL
        FROM pg_attrdef JOIN pg_attribute ON (attrelid, attnum) = (adrelid, adnum) WHERE attgenerated <> ''
        UNION ALL
        SELECT 'Index', concat(indexprs, indpred), indrelid, NULL FROM pg_index WHERE indexprs IS NOT NULL OR indpred IS NOT NULL
        UNION ALL
        SELECT 'Partition', partexprs::text, relid, NULL FROM pg_partitioned_table, pg_partition_tree(partrelid)
        WHERE partexprs IS NOT NULL
        UNION ALL
        SELECT 'Statistics', to_jsonb(s) ->> 'stxexprs', stxrelid, NULL FROM pg_statistic_ext s
    ), calls AS (
        SELECT r.rolname::text AS author, e.relation, kind, type
        FROM trees e LEFT JOIN pg_class c ON c.oid = e.relation LEFT JOIN pg_type t ON t.oid = type,
            regexp_matches(tree, ':(?:op)?funcid (\d+)', 'g') id JOIN pg_proc p ON p.oid = id[1]::oid, pg_roles r
        WHERE NOT r.rolsuper AND (r.oid = proowner
            -- Built-in functions such as query_to_xml and pg_read_file do what the expression's author asks. Those that parse
            -- a value of a given type run the checks of any domain.
            OR (r.oid IN (relowner, typowner)
                AND (provolatile = 'v' OR proname ~ '_to_xml|^pg_input_|^(array|domain|record|range|multirange)_in$')))
    ), types (author, type) AS (
        SELECT author, type FROM calls WHERE type IS NOT NULL
        UNION
        -- The arrays, domains, ranges and rows that contain it.
        SELECT author, coalesce(c.reltype, k.contypid, objid)
        FROM types JOIN pg_depend ON (refclassid, refobjid) = ('pg_type'::regclass, type)
            LEFT JOIN pg_class c ON (c.tableoid, c.oid) = (classid, objid)
            LEFT JOIN pg_constraint k ON (k.tableoid, k.oid) = (classid, objid)
        WHERE classid = 'pg_type'::regclass OR c.reltype > 0 OR k.contypid > 0
    )
    SELECT DISTINCT author, relation, kind, type,
        -- A dump adds a check by ALTER TABLE, which plans it, if the table has a parent or a function needs the table first.
        CASE kind WHEN 'Type' THEN relation IS NULL WHEN 'Check' THEN relation IN (SELECT inhrelid FROM pg_inherits) OR EXISTS (
            SELECT FROM pg_depend WHERE classid = 'pg_proc'::regclass
                AND (refclassid, refobjid) IN (('pg_class'::regclass, c.oid), ('pg_type'::regclass, reltype))
        ) ELSE true END,
        kind IN ('Index', 'Partition', 'Statistics')
    FROM (
        SELECT * FROM calls WHERE relation IS NOT NULL
        UNION ALL
        SELECT author, NULL, 'Type', type FROM types
        UNION ALL
        SELECT author, oid, 'Type', NULL FROM types JOIN pg_class ON reltype = type WHERE relkind IN ('r', 'm')
        UNION ALL
        SELECT author, relation, kind, NULL FROM types JOIN trees ON tree ~ format('(result|const)type %s ', types.type)
        WHERE relation IS NOT NULL
    ) code LEFT JOIN pg_class c ON c.oid = relation
    WHERE c.relpersistence IS DISTINCT FROM 't'
$$;

CREATE FUNCTION :schema.owner_can_write(relation oid) RETURNS boolean LANGUAGE sql AS $$
    SELECT NOT rolsuper AND has_schema_privilege(relowner, relnamespace, 'USAGE') AND true = ALL (
        SELECT has_table_privilege(relowner, c.oid, privilege) FROM unnest('{SELECT,INSERT,UPDATE}'::text[]) privilege)
    FROM pg_class c JOIN pg_roles r ON r.oid = relowner WHERE c.oid = relation
$$;

-- Since 16, a subscription can apply changes as each table's owner, who then needs these privileges and no row security.
CREATE FUNCTION :schema.owners_can_apply() RETURNS boolean LANGUAGE sql AS $$
    SELECT NOT EXISTS (
        SELECT FROM pg_class c JOIN pg_roles r ON r.oid = relowner, unnest('{SELECT,INSERT,UPDATE,DELETE}'::text[]) privilege
        WHERE c.oid >= 16384 AND (relkind, relpersistence) = ('r', 'p') AND NOT rolsuper
            AND (NOT has_table_privilege(relowner, c.oid, privilege)
                OR (relrowsecurity AND relforcerowsecurity AND NOT rolbypassrls)))
$$;

-- The source has checked its rows, so a copy without clients may load them with relchecks = 0. This ends that.
CREATE PROCEDURE :schema.resume_checks() LANGUAGE sql AS $$
    UPDATE pg_class c SET relchecks = checks
    FROM (SELECT conrelid, count(*) FROM pg_constraint WHERE contype = 'c' GROUP BY 1) k (id, checks)
    WHERE c.oid = id AND relchecks = 0
$$;

-- Runs a statement as a table's owner, while building an index. The server then forbids RESET ROLE, and whatever could outlast
-- the statement in this session, such as settings, cursors and deferred triggers. SET ROLE and SECURITY DEFINER do not.
CREATE PROCEDURE :schema.run_as_owner(relation regclass, statement text) LANGUAGE plpgsql AS $$
DECLARE
    count_definitions CONSTANT text := $count$
        SELECT sum(pg_stat_get_xact_tuples_inserted(id) + pg_stat_get_xact_tuples_updated(id))
        FROM unnest('{pg_proc,pg_trigger,pg_constraint,pg_rewrite,pg_attrdef,pg_index,pg_statistic_ext}'::regclass[]) id$count$;
    before bigint;
    after bigint;
    is_forced boolean;
BEGIN
    UPDATE pg_class SET relforcerowsecurity = false WHERE oid = relation AND relforcerowsecurity;
    is_forced := FOUND;
    CREATE FUNCTION pg_temp.run(text) RETURNS boolean LANGUAGE plpgsql AS 'BEGIN EXECUTE $1; RETURN true; END';
    CREATE FUNCTION pg_temp.run_in_index(text) RETURNS boolean LANGUAGE plpgsql IMMUTABLE AS 'BEGIN RETURN pg_temp.run($1); END';
    GRANT EXECUTE ON FUNCTION pg_temp.run, pg_temp.run_in_index TO PUBLIC;
    CREATE TEMPORARY TABLE statements (command text);
    INSERT INTO pg_temp.statements VALUES (statement);
    EXECUTE format('ALTER TABLE pg_temp.statements OWNER TO %s', (SELECT relowner::regrole FROM pg_class WHERE oid = relation));
    EXECUTE count_definitions INTO before;
    CREATE INDEX ON pg_temp.statements (pg_temp.run_in_index(command));
    EXECUTE count_definitions INTO after;
    -- A later step could run what the owner's code has added.
    IF after > before + 1 THEN
        RAISE 'A function of table % has changed definitions while its rows were copied.', relation;
    END IF;
    DROP TABLE pg_temp.statements;
    DROP FUNCTION pg_temp.run, pg_temp.run_in_index;
    UPDATE pg_class SET relforcerowsecurity = true WHERE oid = relation AND is_forced;
END $$;

-- Only a superuser's session can COPY from its input, so the rows wait in this table. Parsing a user's type can run code.
CREATE PROCEDURE :schema.stage_rows(relation regclass) LANGUAGE plpgsql AS $$
BEGIN
    EXECUTE format('CREATE TEMPORARY TABLE staged_rows (%s); GRANT SELECT ON pg_temp.staged_rows TO %s', (
        SELECT string_agg(format('%I %s', attname,
            CASE WHEN atttypid < 16384 THEN format_type(atttypid, atttypmod) ELSE 'text' END), ', ')
        FROM pg_attribute WHERE attrelid = relation AND attnum > 0 AND NOT attisdropped AND attgenerated = ''
    ), (SELECT relowner::regrole FROM pg_class WHERE oid = relation));
END $$;

CREATE FUNCTION :schema.insert_staged(relation regclass) RETURNS text LANGUAGE sql AS $$
    SELECT format('INSERT INTO %s %s OVERRIDING SYSTEM VALUE SELECT %s FROM pg_temp.staged_rows', relation,
        '(' || string_agg(quote_ident(attname), ', ') || ')',
        string_agg(format('%I::%s', attname, format_type(atttypid, atttypmod)), ', '))
    FROM pg_attribute WHERE attrelid = relation AND attnum > 0 AND NOT attisdropped AND attgenerated = ''
$$;

-- The lines of a script that stand before and after a table's rows. The target needs these routines in the same schema.
-- Names and privileges can change after a snapshot, and regclass and has_table_privilege ignore it. So the lines have the names
-- of the snapshot, and :of_owners has the OIDs of the tables whose owners could write then.
\if :{?of_owners}
\else
    \set of_owners {}
\endif
CREATE VIEW :schema.row_loads AS
WITH code AS MATERIALIZED (SELECT * FROM :schema.foreign_code())
SELECT relation, relkind, columns,
    format(CASE WHEN as_owner THEN 'CALL %3$s.stage_rows(%1$L); COPY pg_temp.staged_rows %2$s FROM stdin;'
        WHEN has_checks THEN 'UPDATE pg_catalog.pg_class SET relchecks = 0 WHERE oid = %1$L::pg_catalog.regclass;'
            ' COPY %1$s %2$s FROM stdin;'
        ELSE 'COPY %1$s %2$s FROM stdin;' END, name, columns, :'schema') AS opening,
    format(E'\\.\n' || CASE
        WHEN as_owner THEN 'CALL %2$s.run_as_owner(%1$L, %2$s.insert_staged(%1$L)); DROP TABLE pg_temp.staged_rows;'
        WHEN has_checks THEN 'CALL %2$s.resume_checks();'
        ELSE '' END, name, :'schema') AS closing
FROM (
    SELECT relation, relkind,
        (SELECT format('%I.%I', nspname, relname) FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
            WHERE c.oid = relation) AS name,
        (SELECT '(' || string_agg(quote_ident(attname), ', ' ORDER BY attnum) || ')' FROM pg_attribute
            WHERE attrelid = relation AND attnum > 0 AND NOT attisdropped AND attgenerated = '') AS columns,
        relation::oid IN (SELECT f.relation FROM code f WHERE kind NOT IN ('Check', 'Statistics'))
            AND (relation::oid = ANY (:'of_owners') OR :schema.owner_can_write(relation)) AS as_owner,
        relation::oid IN (SELECT f.relation FROM code f WHERE kind = 'Check') AS has_checks
    FROM :schema.user_relations
) tables;
