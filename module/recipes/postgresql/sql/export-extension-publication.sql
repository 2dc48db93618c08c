-- Prints the statements that publish the tables of a copy's extensions as they are published here. pg_dump omits some of those.
\ir extension-relations.sql
SELECT format('ALTER TABLE ONLY %s REPLICA IDENTITY FULL;', relation)
FROM extension_relations WHERE relkind = 'r' AND relreplident = 'f';
SELECT format($$SELECT %L WHERE %L::regclass NOT IN (TABLE vmproxy_cutover.published) \gexec$$,
    format('ALTER PUBLICATION vmproxy_cutover ADD TABLE ONLY %s', relation), relation)
FROM extension_relations JOIN pg_publication_rel ON prrelid = relation JOIN pg_publication p ON p.oid = prpubid
WHERE pubname = 'vmproxy_cutover';
