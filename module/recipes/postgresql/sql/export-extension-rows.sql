-- Prints a script that gives the tables and sequences of a copy's extensions the contents that they have here.
\ir extension-relations.sql
-- The old rows stay while the new ones are parsed, because a type can need them for that, as the extension unit's does.
SELECT format('SELECT %L', format('CREATE TEMPORARY TABLE loaded AS SELECT %s FROM %s WITH NO DATA; COPY loaded FROM stdin;',
        names, relation)),
    format('COPY %s (%s) TO stdout', relation, names),
    format('SELECT %L', format(E'\\.\nDELETE FROM ONLY %1$s; INSERT INTO %1$s (%2$s) OVERRIDING SYSTEM VALUE TABLE loaded; '
        'DROP TABLE loaded;', relation, names))
FROM extension_relations, LATERAL (SELECT string_agg(quote_ident(name), ', ') FROM unnest(columns) name) quoted (names)
WHERE relkind = 'r' AND names IS NOT NULL \gexec

SELECT format($$SELECT format('SELECT setval(%%L, %%s, %%L);', %L, last_value, is_called) FROM %1$s$$, relation)
FROM extension_relations WHERE relkind = 'S' \gexec
