-- Installs the recipe's schema in a database of the source, and publishes the tables.
BEGIN;
\ir install.sql
-- If a rebuild is killed, the follow hook finds its schemas by this label.
SELECT format('COMMENT ON SCHEMA vmproxy_cutover IS %L', 'Rebuild of VersionManager, after cutover ' || :'rebuild')
WHERE :'rebuild' <> '' \gexec
\ir hide.sql
COMMIT;

-- One transaction per table, so that no lock is held while waiting for another.
SET synchronous_commit = off;
SELECT format('CALL vmproxy_cutover.retry_while_locked(%s, %L)', relation::oid,
    format('CALL vmproxy_cutover.publish(%s)', relation::oid))
FROM vmproxy_cutover.user_relations WHERE relkind = 'r' \gexec
