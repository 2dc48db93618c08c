-- Prints the statements that publish a copy's tables as they are published here. The copy needs install.sql first.
\ir extension-relations.sql
-- pg_dump omits this for the tables of extensions.
SELECT format('ALTER TABLE ONLY %s REPLICA IDENTITY FULL;', relation)
FROM extension_relations WHERE relkind = 'r' AND relreplident = 'f';
-- A table that was renamed since the dump is left out. The DDL log explains that better than an error would.
SELECT format($$INSERT INTO vmproxy_cutover.identities SELECT relation, %L FROM to_regclass(%L) relation WHERE relation > 0;$$,
    original, relation)
FROM vmproxy_cutover.identities;
SELECT format($$SELECT 'ALTER PUBLICATION vmproxy_cutover ADD TABLE ONLY ' || relation
    FROM unnest(%L::text[]) name, to_regclass(name) relation WHERE relation > 0 \gexec$$, array_agg(relation::text))
FROM vmproxy_cutover.published JOIN vmproxy_cutover.user_relations USING (relation);
SELECT format('UPDATE vmproxy_cutover.baseline SET database = %L, catalog_checksum = vmproxy_cutover.catalog_checksum(false);',
    current_database());
