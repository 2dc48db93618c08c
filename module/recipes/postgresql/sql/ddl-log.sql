-- DDL is not replicated. It succeeds on the source and is logged here, and the cutover aborts.
CREATE TABLE vmproxy_cutover.ddl_log (command text, object text, logged timestamptz DEFAULT clock_timestamp());

CREATE FUNCTION vmproxy_cutover.log_ddl() RETURNS event_trigger LANGUAGE plpgsql
SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    altered regclass;
BEGIN
    IF tg_tag = 'REINDEX' OR (session_user = current_user AND current_setting('application_name') ~ '^vmproxy_cutover ') THEN
        RETURN;
    END IF;
    IF tg_event = 'sql_drop' THEN
        INSERT INTO vmproxy_cutover.ddl_log SELECT tg_tag, object_identity FROM pg_event_trigger_dropped_objects()
        WHERE original AND NOT is_temporary AND object_identity !~ '\mpg_temp(_\d+)?\.';
        RETURN;
    END IF;
    INSERT INTO vmproxy_cutover.ddl_log SELECT tg_tag, object_identity FROM pg_event_trigger_ddl_commands()
    WHERE coalesce(object_identity, '') !~ '\mpg_temp(_\d+)?\.';

    -- A table that has just lost its key must leave the publication to stay writable.
    FOR altered IN
        SELECT relation FROM vmproxy_cutover.published
        WHERE tg_tag <> 'ALTER PUBLICATION'
            AND relation IN (SELECT relation FROM pg_locks WHERE pid = pg_backend_pid() AND mode ~ '^(Access|ShareUpdate)Excl')
    LOOP
        IF vmproxy_cutover.lacks_identity(altered) OR vmproxy_cutover.replication_obstacle(altered) IS NOT NULL THEN
            EXECUTE format('ALTER PUBLICATION vmproxy_cutover DROP TABLE ONLY %s', altered);
        END IF;
    END LOOP;
END $$;

CREATE EVENT TRIGGER vmproxy_cutover_ddl ON ddl_command_end EXECUTE FUNCTION vmproxy_cutover.log_ddl();
CREATE EVENT TRIGGER vmproxy_cutover_drop ON sql_drop EXECUTE FUNCTION vmproxy_cutover.log_ddl();
ALTER EVENT TRIGGER vmproxy_cutover_ddl ENABLE ALWAYS;
ALTER EVENT TRIGGER vmproxy_cutover_drop ENABLE ALWAYS;

-- REASSIGN OWNED and commands on event triggers fire no event trigger. Nor does an index build that is already running.
CREATE FUNCTION vmproxy_cutover.catalog_checksum() RETURNS text LANGUAGE sql AS $$
    SELECT concat(
        (SELECT sum(hashtextextended(e::text, 0)) FROM pg_event_trigger e), '/',
        (SELECT sum(indexrelid::bigint) FROM pg_index WHERE NOT indisvalid), '/',
        (SELECT sum(hashtextextended((classid, objid, refobjid)::text, 0)) FROM pg_shdepend
        WHERE deptype = 'o' AND dbid = (SELECT oid FROM pg_database WHERE datname = current_database())
            AND classid <> 'pg_largeobject'::regclass
            AND (pg_identify_object(classid, objid, 0)).identity !~ '\m(pg_temp(_\d+)?|vmproxy_cutover)\M'))
$$;

CREATE TABLE vmproxy_cutover.baseline AS
SELECT vmproxy_cutover.catalog_checksum(), pg_snapshot_xmin(pg_current_snapshot())::xid AS oldest_transaction;

CREATE PROCEDURE vmproxy_cutover.assert_replicable() LANGUAGE plpgsql AS $$
DECLARE
    change text := (
        SELECT concat_ws(' ', command, object) FROM vmproxy_cutover.ddl_log WHERE command <> 'REFRESH MATERIALIZED VIEW' LIMIT 1);
BEGIN
    IF change IS NULL AND vmproxy_cutover.catalog_checksum() <> (SELECT catalog_checksum FROM vmproxy_cutover.baseline) THEN
        change := 'object owners, event triggers or unfinished indexes';
    END IF;
    IF change IS NOT NULL THEN
        RAISE 'Changed during the copy: % in database %. Switch again.', change, current_database();
    END IF;
    IF NOT EXISTS (
        SELECT FROM pg_get_replication_slots() WHERE starts_with(slot_name, 'vmproxy_cutover_') AND wal_status <> 'lost'
            AND datoid = (SELECT oid FROM pg_database WHERE datname = current_database())
    ) THEN
        RAISE 'The replication slot of database % was dropped or exceeded max_slot_wal_keep_size.', current_database();
    END IF;
END $$;
