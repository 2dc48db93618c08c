-- Prints the statements that publish the tables of a copy's extensions as they are published here. pg_dump omits those.
\ir extension-relations.sql
SELECT format('ALTER TABLE ONLY %s REPLICA IDENTITY FULL;', relation)
FROM extension_relations WHERE relkind = 'r' AND relreplident = 'f';
SELECT format('ALTER PUBLICATION %I ADD TABLE ONLY %s;', pubname, relation)
FROM extension_relations JOIN pg_publication_rel ON prrelid = relation JOIN pg_publication p ON p.oid = prpubid
WHERE pubname = 'vmproxy_cutover';
