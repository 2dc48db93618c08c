-- Prints a script that gives the materialized views selected by :views the rows that they have here. It needs a transaction.
-- No command writes to such a view, so the catalog calls it a table while it is loaded.
-- Needs tables.sql.
SELECT format('SELECT %L', format('REFRESH MATERIALIZED VIEW %s WITH NO DATA;', relation)),
    CASE WHEN relispopulated THEN format('SELECT %L', format($$
        UPDATE pg_catalog.pg_class SET relkind = 'r', relhasrules = false, relispopulated = true
        WHERE oid = %L::pg_catalog.regclass; %s$$, relation, opening)) END,
    CASE WHEN relispopulated THEN format('COPY (TABLE %s) TO stdout', relation) END,
    CASE WHEN relispopulated THEN format('SELECT %L', format($$%s
        UPDATE pg_catalog.pg_class SET relkind = 'm', relhasrules = true WHERE oid = %L::pg_catalog.regclass;$$,
        closing, relation)) END
FROM pg_class c JOIN :schema.row_loads ON relation = oid WHERE c.relkind = 'm' AND :views \gexec
