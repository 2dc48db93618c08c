-- Starts streaming from :slot at :position into this database, unless it has been started.
SELECT EXISTS (SELECT FROM pg_subscription WHERE subname = 'vmproxy_cutover' AND subslotname = :'slot') AS is_done \gset
\if :is_done
    \quit
\endif

-- A dump has no planner statistics. pg_upgrade keeps them since 18, except for extended ones.
SET synchronous_commit = off;
SELECT format('ANALYZE %s', relation) FROM vmproxy_cutover.user_relations
WHERE relkind IN ('r', 'p', 'm') AND :'stops_on_error' AND (NOT EXISTS (SELECT FROM pg_statistic WHERE starelid = relation)
    OR EXISTS (SELECT FROM pg_statistic_ext WHERE stxrelid = relation)) \gexec
RESET synchronous_commit;

\getenv connection SOURCE_CONNECTION
-- A table's owner can lose privileges later, so it applies changes only if that keeps its code from a superuser.
SELECT :SERVER_VERSION_NUM >= 160000 AND vmproxy_cutover.owners_can_apply()
    AND EXISTS (SELECT FROM vmproxy_cutover.foreign_code()) AS applies_as_owners \gset
SELECT CASE WHEN :SERVER_VERSION_NUM >= 150000 THEN ', streaming = false, disable_on_error = ' || :'stops_on_error' ELSE '' END
    -- This option means the subscription's owner.
    || CASE WHEN :SERVER_VERSION_NUM >= 160000 AND NOT :'applies_as_owners' THEN ', run_as_owner' ELSE '' END
AS version_options \gset

BEGIN;
-- The final copy resumes these checks. A follower keeps them, because it can get clients without one.
UPDATE pg_class SET relchecks = 0
WHERE :'stops_on_error' AND oid IN (SELECT relation FROM vmproxy_cutover.foreign_code() WHERE kind = 'Check')
    AND NOT (:'applies_as_owners' AND vmproxy_cutover.owner_can_write(oid));

-- The worker parses values with the settings of its owner, which override those of the database. The role has no password.
SELECT format('ALTER ROLE vmproxy_cutover_apply IN DATABASE %I SET %I = %L', current_database(), split_part(entry, '=', 1),
    substr(entry, strpos(entry, '=') + 1))
FROM unnest(string_to_array(:'settings', E'\n')) entry \gexec

-- After a switch, a migration may already have published a table that this server lacks, which would fail this command.
SELECT CASE WHEN :'stops_on_error' THEN 'vmproxy_cutover' ELSE 'vmproxy_cutover_none' END AS publication \gset
CREATE SUBSCRIPTION vmproxy_cutover CONNECTION :'connection' PUBLICATION :publication
WITH (slot_name = :'slot', create_slot = false, copy_data = false, enabled = false :version_options);
\if :stops_on_error
\else
    ALTER SUBSCRIPTION vmproxy_cutover SET PUBLICATION vmproxy_cutover WITH (refresh = false);
    -- The event triggers ignore migrations, and so would leave the hidden entries of dropped tables.
    \ir reveal.sql
    \ir apply-migrations.sql
\endif
ALTER SUBSCRIPTION vmproxy_cutover OWNER TO vmproxy_cutover_apply;
SELECT pg_replication_origin_advance('pg_' || oid, :'position') FROM pg_subscription WHERE subslotname = :'slot';
ALTER SUBSCRIPTION vmproxy_cutover ENABLE;
COMMIT;
