-- UPDATE and DELETE fail on a published table that has no replica identity. Such a table gets REPLICA IDENTITY FULL until the
-- cleanup. A dump writes a regclass as a name, so this list is valid on the target too.
CREATE TABLE vmproxy_cutover.identities (relation regclass PRIMARY KEY, original text CHECK (original IN ('DEFAULT', 'NOTHING')));

CREATE VIEW vmproxy_cutover.published AS
SELECT prrelid::regclass AS relation
FROM pg_publication_rel WHERE prpubid = (SELECT oid FROM pg_publication WHERE pubname = 'vmproxy_cutover');

CREATE FUNCTION vmproxy_cutover.lacks_identity(relation regclass) RETURNS boolean LANGUAGE sql AS $$
    SELECT relreplident <> 'f' AND pg_get_replica_identity_index(oid) IS NULL FROM pg_class WHERE oid = relation
$$;

CREATE PROCEDURE vmproxy_cutover.publish(relation regclass) LANGUAGE plpgsql AS $$
BEGIN
    EXECUTE format('LOCK ONLY %s IN SHARE UPDATE EXCLUSIVE MODE', relation);
    IF vmproxy_cutover.replication_obstacle(relation) IS NOT NULL THEN
        RETURN;
    END IF;
    IF vmproxy_cutover.lacks_identity(relation) THEN
        INSERT INTO vmproxy_cutover.identities
        SELECT oid, CASE relreplident WHEN 'd' THEN 'DEFAULT' ELSE 'NOTHING' END FROM pg_class WHERE oid = relation;
        EXECUTE format('ALTER TABLE ONLY %s REPLICA IDENTITY FULL', relation);
    END IF;
    EXECUTE format('ALTER PUBLICATION vmproxy_cutover ADD TABLE ONLY %s', relation);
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
