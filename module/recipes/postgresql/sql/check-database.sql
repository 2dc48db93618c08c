-- Prints "problem|TEXT" and "note|TEXT" lines about one database of the source. Needs tables.sql.
\getenv target TARGET_FACTS
SELECT t ->> 'major' AS major, t -> 'extensions' AS extensions FROM CAST(:'target' AS jsonb) t \gset target_

WITH RECURSIVE tables AS MATERIALIZED (
    SELECT relation, pg_temp.replication_obstacle(relation) AS obstacle
    FROM user_relations, pg_database WHERE relkind = 'r' AND datname = current_database() AND NOT datistemplate
), pause_copy AS (
    SELECT string_agg(format('%s (%s)', relation, obstacle), ', ' ORDER BY size DESC) AS reasons,
        string_agg(relation::text, ', ' ORDER BY size DESC) AS names, sum(size) AS bytes
    FROM tables, pg_table_size(relation) size WHERE obstacle IS NOT NULL
), lexemes AS (
    SELECT attgenerated <> '' AS is_generated, string_agg(format('%s.%I', relation, attname), ', ' ORDER BY relation) AS names
    FROM pg_attribute JOIN user_relations ON relation = attrelid
    WHERE atttypid = 'tsvector'::regtype AND relkind IN ('r', 'p', 'm') AND attinhcount = 0
        AND :target_major <> :SERVER_VERSION_NUM / 10000
    GROUP BY 1
), view_parts (view, classid, objid) AS (
    SELECT relation, 'pg_class'::regclass::oid, relation::oid FROM user_relations WHERE relkind = 'm'
    UNION
    SELECT view, refclassid, refobjid FROM view_parts p JOIN pg_rewrite r ON ev_class = p.objid
        JOIN pg_depend d ON (d.classid, d.objid) = ('pg_rewrite'::regclass, r.oid)
    WHERE p.classid = 'pg_class'::regclass
), findings (kind, message) AS (
    SELECT 'problem', format('the pause would copy %s, more than POSTGRES_PAUSE_COPY_MB: %s', pg_size_pretty(bytes), reasons)
    FROM pause_copy WHERE bytes / 1024 / 1024 > :limit_mb
    UNION ALL
    SELECT 'problem', format('extension %I is not installed for the target', extname)
    FROM pg_extension WHERE NOT :'target_extensions'::jsonb ? extname
    UNION ALL
    SELECT 'problem', format('trigger %I on %s would fire again on the target (it is ENABLE ALWAYS or REPLICA)', tgname, relation)
    FROM pg_trigger JOIN tables ON relation = tgrelid WHERE tgenabled IN ('A', 'R')
    UNION ALL
    SELECT 'problem', format('rule %I on %s would fire again on the target (it is ENABLE ALWAYS or REPLICA)', rulename, relation)
    FROM pg_rewrite JOIN tables ON relation = ev_class WHERE ev_enabled IN ('A', 'R') AND obstacle IS NOT NULL
    UNION ALL
    SELECT 'problem', format('event trigger %I would fire on the target (it is ENABLE ALWAYS or REPLICA)', evtname)
    FROM pg_event_trigger WHERE evtenabled IN ('A', 'R') AND evtname !~ '^vmproxy_cutover_'
    UNION ALL
    SELECT 'problem', format('%s.%I is a virtual generated column, which the target lacks', relation, attname)
    FROM pg_attribute JOIN user_relations ON relation = attrelid WHERE attgenerated = 'v' AND :target_major < 18
    UNION ALL
    SELECT DISTINCT 'problem', format('PostgreSQL %s would reject updates and deletes in %s, because publication %I omits a '
        'generated column of its replica identity (change the identity or the publication)', :target_major, relation, pubname)
    FROM pg_publication JOIN pg_publication_tables USING (pubname), to_regclass(format('%I.%I', schemaname, tablename)) published,
        LATERAL (SELECT published UNION SELECT relid FROM pg_partition_tree(published)) members (relation)
        JOIN user_relations USING (relation) JOIN pg_attribute ON attrelid = relation AND attgenerated = 's'
    WHERE :SERVER_VERSION_NUM < 180000 AND :target_major >= 18 AND (pubupdate OR pubdelete) AND pubname <> 'vmproxy_cutover'
        AND relkind = 'r' AND (relreplident = 'f'
            OR attnum IN (SELECT unnest(indkey) FROM pg_index WHERE indexrelid = pg_get_replica_identity_index(relation)))
    UNION ALL
    -- The source prints this name unquoted in policies and constraints, where the target would take it for the function.
    SELECT CASE WHEN EXISTS (
            SELECT FROM pg_depend WHERE (refclassid, refobjid, refobjsubid) = ('pg_class'::regclass, attrelid, attnum::int)
        ) THEN 'problem' ELSE 'warning' END,
        format('column %s.system_user has the name of a function since PostgreSQL 16 (rename it)', relation)
    FROM pg_attribute JOIN user_relations ON relation = attrelid
    WHERE attname = 'system_user' AND relkind NOT IN ('i', 'I') AND :SERVER_VERSION_NUM < 160000 AND :target_major >= 16
    UNION ALL
    SELECT 'problem', 'schema vmproxy_cutover has a name that the recipe uses'
    FROM pg_namespace WHERE nspname = 'vmproxy_cutover' AND (nspowner <> to_regrole(quote_ident(current_user))
        OR NOT EXISTS (SELECT FROM pg_proc WHERE pronamespace = pg_namespace.oid AND proname = 'await_marker'))
    UNION ALL
    SELECT 'warning', format('PostgreSQL %s may stem some words differently, %s', :target_major, format(CASE WHEN is_generated
            THEN 'and computes %s again'
            ELSE 'so searches can miss values of %s (compute them again after the switch)'
        END, names))
    FROM lexemes
    UNION ALL
    SELECT 'warning', format('PostgreSQL %s refreshes %s without a search path, which fails if %s has an unqualified name (run '
        'ALTER FUNCTION ... SET search_path)', :target_major, string_agg(DISTINCT view::text, ', '), f.oid::regprocedure)
    FROM view_parts JOIN pg_proc f ON (classid, objid) = ('pg_proc'::regclass, f.oid) JOIN pg_language l ON l.oid = prolang
    WHERE :target_major >= 17 AND :SERVER_VERSION_NUM < 170000 AND lanname NOT IN ('c', 'internal') AND prosrc <> ''
        AND f.oid >= 16384 AND NOT EXISTS (SELECT FROM unnest(proconfig) entry WHERE starts_with(entry, 'search_path='))
        AND NOT EXISTS (SELECT FROM pg_depend e WHERE (e.classid, e.objid, deptype) = ('pg_proc'::regclass, f.oid, 'e'))
    GROUP BY f.oid
    UNION ALL
    SELECT 'note', format('the pause copies %s of %s', pg_size_pretty(bytes), names)
    FROM pause_copy WHERE names IS NOT NULL
    UNION ALL
    SELECT 'note', format('the pause scans %s of large objects', pg_size_pretty(pg_table_size('pg_largeobject')))
    WHERE EXISTS (SELECT FROM pg_largeobject_metadata)
    UNION ALL
    SELECT 'note', format('the pause copies materialized views that are refreshed meanwhile, up to %s',
        pg_size_pretty(sum(pg_table_size(relation))))
    FROM user_relations WHERE relkind = 'm' HAVING count(*) > 0
)
SELECT kind, translate(format('in database %I, %s', current_database(), string_agg(message, '; ')), E'\r\n', '  ')
FROM findings GROUP BY kind;
