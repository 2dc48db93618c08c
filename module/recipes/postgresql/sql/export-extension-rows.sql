-- Prints a script that gives the tables and sequences of a copy's extensions the contents that they have here.
\ir extension-relations.sql
SELECT format('SELECT %L', format('DELETE FROM ONLY %1$s; COPY %1$s (%s) FROM stdin;', relation, names)),
    format('COPY %s (%s) TO stdout', relation, names),
    $$SELECT '\.'$$
FROM extension_relations, LATERAL (SELECT string_agg(quote_ident(name), ', ') FROM unnest(columns) name) quoted (names)
WHERE relkind = 'r' AND names IS NOT NULL \gexec

SELECT format($$SELECT format('SELECT setval(%%L, %%s, %%L);', %L, last_value, is_called) FROM %1$s$$, relation)
FROM extension_relations WHERE relkind = 'S' \gexec
