-- Prints the rows of every table and materialized view in the current schema, and the state of every sequence.
SELECT format(CASE relkind
        WHEN 'S' THEN 'SELECT %L, last_value, is_called FROM %1$I'
        ELSE 'SELECT %L, t::text COLLATE "C" FROM ONLY %1$I t ORDER BY 2'
    END, relname)
FROM pg_class
WHERE relnamespace = (SELECT oid FROM pg_namespace WHERE nspname = current_schema) AND relkind IN ('r', 'm', 'S')
ORDER BY relname \gexec
