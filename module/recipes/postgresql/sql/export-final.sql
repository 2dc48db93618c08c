-- Runs on the fenced source, and prints the script that completes one database of the target.
-- The source of a shadow is not fenced, and its clients keep working.
\getenv shadow VM_SHADOW
\if :{?shadow}
\else
    CALL vmproxy_cutover.end_transactions();
\endif

INSERT INTO vmproxy_cutover.markers VALUES (:marker) ON CONFLICT DO NOTHING;
CALL vmproxy_cutover.assert_replicable();
\if :{?shadow}
    -- Later writes follow the marker, so replication has to stop now rather than at the commit.
    SELECT format('SELECT vmproxy_cutover.await_marker(%s, NULL); ALTER SUBSCRIPTION vmproxy_cutover DISABLE; BEGIN;', :marker);
\else
    SELECT format('SELECT vmproxy_cutover.await_marker(%s, NULL); BEGIN; ALTER SUBSCRIPTION vmproxy_cutover DISABLE;', :marker);
\endif

SELECT 'UPDATE vmproxy_cutover.baseline SET blocks_ddl = false;';
\ir export-sequences.sql

\set tables 'relation NOT IN (TABLE vmproxy_cutover.published)'
\ir export-tables.sql

-- Large objects that were deleted, created or written since the pre-copy started.
SELECT format('SELECT lo_unlink(oid) FROM pg_largeobject_metadata WHERE oid <> ALL (%L);', coalesce(array_agg(oid), '{}'))
FROM pg_largeobject_metadata;
SELECT oldest_transaction FROM vmproxy_cutover.baseline \gset
SELECT format('CALL vmproxy_cutover.import_large_object(%s, %L, %L);', oid, pg_get_userbyid(lomowner), lo_get(oid))
FROM pg_largeobject_metadata
WHERE age(xmin) <= age(:'oldest_transaction'::xid)
    OR oid IN (SELECT loid FROM pg_largeobject WHERE age(xmin) <= age(:'oldest_transaction'::xid));

\set views 'oid IN (SELECT object::regclass FROM vmproxy_cutover.ddl_log)'
\ir export-views.sql

SELECT 'CALL vmproxy_cutover.resume_checks();';
-- This commit is synchronous, so it also flushes everything that the subscription applied.
SELECT 'COMMIT;';
