-- prepare-reverse.sql for a database that has clients, after the rebuild :cutover has copied it. That script clears the DDL log,
-- and commits. In this snapshot it clears only the rows that have just been checked.
BEGIN ISOLATION LEVEL REPEATABLE READ;
CALL vmproxy_cutover.assert_replicable();
CREATE TEMPORARY TABLE refreshed AS TABLE vmproxy_cutover.ddl_log;
SELECT oldest_transaction AS before_dump FROM vmproxy_cutover.baseline \gset
\ir prepare-reverse.sql

-- A rollback must copy the materialized views and large objects that have changed since the dump.
INSERT INTO vmproxy_cutover.ddl_log TABLE pg_temp.refreshed;
UPDATE vmproxy_cutover.baseline SET oldest_transaction = :'before_dump';
