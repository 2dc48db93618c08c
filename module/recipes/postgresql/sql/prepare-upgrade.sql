-- Runs in each database of a recovered base backup, before pg_upgrade. Needs tables.sql.

-- A transaction that is prepared at this position is streamed when it commits.
SELECT format('ROLLBACK PREPARED %L', gid) FROM pg_prepared_xacts WHERE database = current_database() \gexec

-- pg_upgrade would omit the recipe's schema.
BEGIN;
\ir reveal.sql
COMMIT;

-- Servers since 15.20 keep this option on every column. A pg_dump that predates it takes it for the user's.
UPDATE pg_attribute SET attoptions = (SELECT array_agg(entry) FROM unnest(attoptions) entry WHERE entry !~ '^pg_attver=')
WHERE attoptions::text ~ 'pg_attver=';

-- Since 18, pg_upgrade parses the sampled values again, which runs their domains' checks as the superuser.
DELETE FROM pg_statistic USING pg_attribute
WHERE (attrelid, attnum) = (starelid, staattnum) AND atttypid IN (SELECT type FROM pg_temp.foreign_code());
