-- Makes a rebuild's copy like the source of an upgrade.
UPDATE vmproxy_cutover.baseline SET blocks_ddl = false;

SET synchronous_commit = off;
SELECT format('ANALYZE %s', relation) FROM vmproxy_cutover.user_relations WHERE relkind IN ('r', 'p', 'm') \gexec
