-- Installs the recipe's schema in a database of the source, and publishes the tables. The dump takes the schema to the target.
BEGIN;
CREATE SCHEMA vmproxy_cutover;
-- If a rebuild is killed, the follow hook finds its schemas by this label.
SELECT format('COMMENT ON SCHEMA vmproxy_cutover IS %L', 'Rebuild of VersionManager, after cutover ' || :'rebuild')
WHERE :'rebuild' <> '' \gexec
\set schema vmproxy_cutover
\ir tables.sql
\ir markers.sql
\ir identities.sql
\ir ddl-log.sql
\ir unstreamed.sql
\ir replay.sql
-- Otherwise pg_dump would fail for every role but a superuser.
GRANT USAGE ON SCHEMA vmproxy_cutover TO PUBLIC;
\ir privileges.sql
-- FOR ALL TABLES would make UPDATE and DELETE fail on a new table without a key.
CREATE PUBLICATION vmproxy_cutover FOR TABLE vmproxy_cutover.markers;
COMMIT;

-- One transaction per table, so that no lock is held while waiting for another.
SET synchronous_commit = off;
SELECT format('CALL vmproxy_cutover.retry_while_locked(%s, %L)', relation::oid,
    format('CALL vmproxy_cutover.publish(%s)', relation::oid))
FROM vmproxy_cutover.user_relations WHERE relkind = 'r' \gexec
