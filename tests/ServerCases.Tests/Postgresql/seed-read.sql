-- Prints what a seed's owner can read: settings, rows, sequences and definitions.
SELECT name, setting FROM pg_settings WHERE name = ANY (string_to_array(:'settings', ',')) ORDER BY 1;
\encoding UTF8
SELECT '2026-06-01 00:00+00'::timestamptz;
SELECT relname, relkind, relpersistence, relispopulated FROM pg_class
WHERE relnamespace = current_schema::regnamespace ORDER BY 1;
SELECT sequencename, last_value, increment_by FROM pg_sequences WHERE schemaname = current_schema ORDER BY 1;
SELECT proname, md5(prosrc) FROM pg_proc WHERE pronamespace = current_schema::regnamespace ORDER BY 1;

-- With extra_float_digits below 1, different numbers print alike.
SET extra_float_digits = 1;
SELECT format('SELECT %L, t::text COLLATE "C" FROM %I t ORDER BY 2', relname, relname) FROM pg_class
WHERE relnamespace = current_schema::regnamespace AND relkind IN ('r', 'p', 'm') AND relispopulated ORDER BY relname \gexec

-- Looks up each value through its index.
SET enable_seqscan = off;
SELECT format('SELECT %L, sum((SELECT count(*) FROM %2$I u WHERE u.c0 = t.c0)) FROM %2$I t', indexname, tablename)
FROM pg_indexes WHERE schemaname = current_schema AND indexname ~ 'c0' ORDER BY indexname \gexec
