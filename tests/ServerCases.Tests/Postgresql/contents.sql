-- Prints a checksum of each table, also those of extensions, and the value of each sequence.
SET search_path = '';
SELECT format(CASE relkind
        WHEN 'S' THEN 'SELECT %L, last_value, is_called FROM %1$s'
        ELSE 'SELECT %L, count(*), sum(hashtextextended(ROW(t.*)::text COLLATE "C", 0)) FROM ONLY %1$s t'
    END, oid::regclass)
FROM pg_class
WHERE oid >= 16384 AND relkind IN ('r', 'm', 'S') AND relispopulated AND relpersistence <> 't'
    AND relnamespace::regnamespace::text !~ '^vmproxy_cutover'
ORDER BY oid::regclass::text COLLATE "C" \gexec
