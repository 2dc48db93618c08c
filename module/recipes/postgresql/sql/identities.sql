-- UPDATE and DELETE fail on a published table that has no replica identity. Such a table gets REPLICA IDENTITY FULL until the
-- cleanup.
CREATE TABLE vmproxy_cutover.identities (relation regclass PRIMARY KEY, original text CHECK (original IN ('DEFAULT', 'NOTHING')));

CREATE VIEW vmproxy_cutover.published AS
SELECT prrelid::regclass AS relation
FROM pg_publication_rel WHERE prpubid = (SELECT oid FROM pg_publication WHERE pubname = 'vmproxy_cutover');

-- The routines that run for every table are in PL/pgSQL, which keeps its plans.
CREATE FUNCTION vmproxy_cutover.lacks_identity(relation regclass) RETURNS boolean LANGUAGE plpgsql AS $$
BEGIN
    RETURN (SELECT relreplident <> 'f' AND pg_get_replica_identity_index(oid) IS NULL FROM pg_class WHERE oid = relation);
END $$;

-- Before 12.11, 13.7 and 14.3, an UPDATE does not log an unchanged key that is stored out of line, and the target misses the row.
CREATE FUNCTION vmproxy_cutover.can_omit_key(relation regclass) RETURNS boolean LANGUAGE plpgsql AS $$
BEGIN
    RETURN current_setting('server_version_num')::int <@ ANY (
        ARRAY[int4range(120000, 120011), int4range(130000, 130007), int4range(140000, 140003)]
    ) AND EXISTS (
        SELECT FROM pg_index JOIN pg_attribute ON attrelid = indrelid AND attnum = ANY (indkey)
        WHERE indexrelid = pg_get_replica_identity_index(relation) AND attstorage <> 'p');
END $$;

-- Hides a table's entry in the publication, or with null all, if hide.sql has hidden the publication. No command makes an entry a
-- member of an extension. That replaces its dependency on the table.
CREATE PROCEDURE vmproxy_cutover.hide(relation regclass) LANGUAGE plpgsql
SET plan_cache_mode = force_generic_plan SET enable_seqscan = off SET enable_hashjoin = off SET enable_mergejoin = off AS $$
BEGIN
    UPDATE pg_depend d SET refclassid = member.refclassid, refobjid = member.refobjid, deptype = 'e'
    FROM pg_publication_rel r JOIN pg_publication p ON p.oid = prpubid
        JOIN pg_depend member ON (member.classid, member.objid, member.deptype) = (p.tableoid, p.oid, 'e')
    WHERE (d.classid, d.objid, d.refclassid) = (r.tableoid, r.oid, 'pg_class'::regclass) AND pubname = 'vmproxy_cutover'
        AND prrelid BETWEEN coalesce(relation::oid, 0) AND coalesce(relation::oid, 4294967295::oid);
END $$;

-- So DROP TABLE leaves the entry, and the event trigger removes it.
CREATE PROCEDURE vmproxy_cutover.forget_dropped() LANGUAGE sql AS $$
    WITH entries AS (
        -- An old snapshot can still see the table's row in pg_class.
        DELETE FROM pg_publication_rel r USING pg_publication p
        WHERE p.oid = prpubid AND pubname = 'vmproxy_cutover' AND pg_relation_filenode(prrelid) IS NULL
        RETURNING r.tableoid, r.oid
    )
    DELETE FROM pg_depend WHERE (classid, objid) IN (TABLE entries)
$$;

CREATE PROCEDURE vmproxy_cutover.publish(relation regclass) LANGUAGE plpgsql AS $$
BEGIN
    EXECUTE format('LOCK ONLY %s IN SHARE UPDATE EXCLUSIVE MODE', relation);
    IF vmproxy_cutover.replication_obstacle(relation) IS NOT NULL
        OR (vmproxy_cutover.can_omit_key(relation) AND ((SELECT relreplident = 'i' FROM pg_class WHERE oid = relation)
            -- Since 18, FULL would make updates of the copy fail.
            OR EXISTS (SELECT FROM pg_attribute WHERE attrelid = relation AND attgenerated <> '')))
    THEN
        RETURN;
    END IF;
    IF vmproxy_cutover.lacks_identity(relation) OR vmproxy_cutover.can_omit_key(relation) THEN
        INSERT INTO vmproxy_cutover.identities
        SELECT oid, CASE relreplident WHEN 'd' THEN 'DEFAULT' ELSE 'NOTHING' END FROM pg_class WHERE oid = relation;
        EXECUTE format('ALTER TABLE ONLY %s REPLICA IDENTITY FULL', relation);
    END IF;
    EXECUTE format('ALTER PUBLICATION vmproxy_cutover ADD TABLE ONLY %s', relation);
    CALL vmproxy_cutover.hide(relation);
END $$;

-- Undoes hide. A hidden entry cannot be removed.
CREATE PROCEDURE vmproxy_cutover.reveal(relation regclass) LANGUAGE sql AS $$
    UPDATE pg_depend SET refclassid = 'pg_class'::regclass, refobjid = prrelid, deptype = 'a'
    FROM pg_publication_rel r JOIN pg_publication p ON p.oid = prpubid
    WHERE (classid, objid, deptype) = (r.tableoid, r.oid, 'e') AND pubname = 'vmproxy_cutover'
        AND prrelid = coalesce(relation, prrelid)
$$;

CREATE PROCEDURE vmproxy_cutover.unpublish(relation regclass) LANGUAGE plpgsql AS $$
BEGIN
    INSERT INTO vmproxy_cutover.nested DEFAULT VALUES;
    CALL vmproxy_cutover.reveal(relation);
    EXECUTE format('ALTER PUBLICATION vmproxy_cutover DROP TABLE ONLY %s', relation);
    DELETE FROM vmproxy_cutover.nested;
END $$;

-- Clients queue behind a waiting lock request, so each wait is short. Autovacuum yields after deadlock_timeout.
CREATE PROCEDURE vmproxy_cutover.retry_while_locked(relation regclass, command text) LANGUAGE plpgsql
SET lock_timeout = '100ms' SET deadlock_timeout = '20ms' AS $$
BEGIN
    FOR attempt IN 1..120 LOOP
        BEGIN
            EXECUTE command;
            RETURN;
        EXCEPTION WHEN lock_not_available OR deadlock_detected THEN
            PERFORM pg_sleep(0.4);
        END;
    END LOOP;
    RAISE 'Table % in database % stayed locked for a minute. End the transaction that uses it.', relation, current_database();
END $$;
