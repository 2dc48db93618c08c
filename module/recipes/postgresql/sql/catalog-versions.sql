-- The files of a database's catalogs, each with a query for the place and a hash of its rows "t". Statistics, vacuum, TRUNCATE,
-- temporary objects and the recipe's own leave the sum of those hashes alone.
SELECT pg_relation_filenode(c.oid)::bigint, CASE
    WHEN relkind = 't' OR c.oid::regclass::text ~ '^pg_(statistic|statistic_ext_data|init_privs|subscription_rel)$' THEN ''
    WHEN relnamespace <> 'pg_catalog'::regnamespace THEN ''
    ELSE format('SELECT t.ctid, %s FROM %s t WHERE %s', CASE relname
        WHEN 'pg_class' THEN $$hashtextextended(CASE relkind WHEN 't' THEN (relname, reloptions)::text ELSE (oid, relname,
            relnamespace, reloftype, relowner, relam, reltablespace, relpersistence, relkind, relchecks, relhasrules,
            relhastriggers, relrowsecurity, relforcerowsecurity, relreplident, relacl, reloptions, relpartbound)::text END, 0)$$
        WHEN 'pg_extension' THEN $$hashtextextended(replace(t::text, 'vmproxy_suspended_', ''), 0)$$
        ELSE 'hashtidextended(t.ctid, t.xmin::text::bigint)'
    END, c.oid::regclass, CASE relname
        WHEN 'pg_class' THEN $$(relnamespace NOT IN (TABLE ignored)
            OR (relkind = 't' AND relpersistence <> 't' AND reloptions IS NOT NULL))$$
        WHEN 'pg_namespace' THEN 'oid NOT IN (TABLE ignored)'
        WHEN 'pg_description' THEN 'objoid NOT IN (TABLE ignored)'
        WHEN 'pg_event_trigger' THEN $$evtname !~ '^vmproxy_cutover_'$$
        WHEN 'pg_publication_rel' THEN $$prpubid IN (SELECT oid FROM pg_publication WHERE pubname <> 'vmproxy_cutover')$$
        WHEN 'pg_depend' THEN $$CASE WHEN deptype IN ('e', 'x')
            THEN refobjid IN (SELECT oid FROM pg_extension WHERE extname <> 'plpgsql')
            WHEN (classid, deptype) = ('pg_class'::regclass, 'a')
            THEN (SELECT relnamespace FROM pg_class WHERE oid = objid) NOT IN (TABLE ignored) END$$
        ELSE coalesce((
            SELECT format(CASE WHEN attname ~ 'namespace$' THEN '%I NOT IN (TABLE ignored)'
                ELSE 'NOT EXISTS (SELECT FROM pg_class c WHERE c.oid = t.%I AND relnamespace IN (TABLE ignored))' END, attname)
            FROM pg_attribute WHERE attrelid = c.oid AND attname ~ '(namespace|relid|ev_class)$' ORDER BY attnum LIMIT 1), 'true')
    END)
END
FROM pg_class c WHERE relkind IN ('r', 't') AND NOT relisshared AND c.oid < 16384 AND relname !~ '^pg_largeobject'
