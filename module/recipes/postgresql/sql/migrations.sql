-- Carries additive DDL to the older server. The event trigger compares the parts of each relation that a command has touched with
-- those that it knows, and writes the statements for the difference into a replicated table. See apply-migrations.sql.

-- A superuser runs these statements, so only one may write them, whatever privileges other roles have.
CREATE TABLE vmproxy_cutover.migrations (
    object text,
    statement text CHECK (has_table_privilege('pg_catalog.pg_authid', 'UPDATE'))
);
ALTER PUBLICATION vmproxy_cutover ADD TABLE vmproxy_cutover.migrations;

CREATE TABLE vmproxy_cutover.known (id oid, part text, checksum bytea, PRIMARY KEY (id, part));

CREATE FUNCTION vmproxy_cutover.checksum(definition text, statement text) RETURNS bytea LANGUAGE sql
AS 'SELECT sha256(textsend(coalesce(definition, statement)))';

INSERT INTO vmproxy_cutover.known
SELECT relation, part, vmproxy_cutover.checksum(definition, statement)
FROM vmproxy_cutover.user_relations, vmproxy_cutover.parts(relation) WHERE relkind IN ('r', 'p', 'S', 'v', 'm', 'f');
ANALYZE vmproxy_cutover.known;

-- The relations that the current command may have changed.
CREATE FUNCTION vmproxy_cutover.touched(tag text) RETURNS regclass[] LANGUAGE plpgsql AS $$
DECLARE
    command record;
    found_ids oid[] := '{}';
BEGIN
    FOR command IN
        SELECT object_type, c.oid AS id, relkind = 'S'
            OR (relkind = 'r' AND NOT EXISTS (SELECT FROM pg_inherits WHERE c.oid IN (inhrelid, inhparent))) AS is_plain
        FROM pg_event_trigger_ddl_commands() LEFT JOIN pg_class c ON c.oid = CASE classid
            WHEN 'pg_constraint'::regclass THEN (SELECT conrelid FROM pg_constraint WHERE oid = objid)
            WHEN 'pg_class'::regclass THEN coalesce(
                (SELECT indrelid FROM pg_index WHERE indexrelid = objid AND command_tag <> 'ALTER TABLE'), objid)
        END
        WHERE coalesce(object_identity, '') !~ '\mpg_temp(_\d+)?\.'
    LOOP
        IF tag IN ('GRANT', 'REVOKE') AND command.object_type IN ('TABLE', 'SEQUENCE') THEN
            -- These commands do not name their objects. No row of this transaction has a positive age.
            found_ids := found_ids || ARRAY(
                SELECT oid FROM pg_class WHERE age(xmin) <= 0 UNION SELECT attrelid FROM pg_attribute WHERE age(xmin) <= 0);
        ELSIF command.is_plain OR (tag = 'COMMENT' AND command.id IS NOT NULL) THEN
            found_ids := found_ids || command.id || ARRAY(
                SELECT objid FROM pg_depend JOIN pg_sequence ON seqrelid = objid
                WHERE (classid, refclassid, refobjid) = ('pg_class'::regclass, 'pg_class'::regclass, command.id));
        ELSE
            RAISE '%', CASE WHEN command.id IS NULL THEN '' ELSE 'not a plain table' END;
        END IF;
    END LOOP;
    IF EXISTS (SELECT FROM pg_class WHERE oid = ANY (found_ids) AND oid < 16384 AND age(xmin) BETWEEN -1000000 AND 0) THEN
        RAISE 'a system catalog';
    END IF;
    RETURN ARRAY(
        SELECT relation FROM vmproxy_cutover.user_relations
        WHERE relation = ANY (found_ids) AND relkind IN ('r', 'p', 'S', 'v', 'm', 'f'));
END $$;

-- Publishes a table that is new, or that has got a key.
CREATE PROCEDURE vmproxy_cutover.start_publishing(id regclass, is_new boolean) LANGUAGE plpgsql AS $$
BEGIN
    IF id IN (TABLE vmproxy_cutover.published) THEN
        IF id IN (SELECT relation FROM vmproxy_cutover.identities WHERE original = 'DEFAULT')
            AND EXISTS (SELECT FROM pg_constraint WHERE conrelid = id AND contype = 'p' AND NOT condeferrable)
        THEN
            DELETE FROM vmproxy_cutover.identities WHERE relation = id;
            EXECUTE format('ALTER TABLE ONLY %s REPLICA IDENTITY DEFAULT', id);
        END IF;
    -- An older table without a key may be left out for a bug whose condition only the older server's catalog shows.
    ELSIF vmproxy_cutover.replication_obstacle(id) IS NULL
        AND (id::oid IN (SELECT c.id FROM vmproxy_cutover.created c) OR pg_get_replica_identity_index(id) IS NOT NULL)
    THEN
        EXECUTE format('LOCK ONLY %s', id);
        IF pg_relation_size(id) > 0 THEN
            RAISE 'its rows were not replicated';
        END IF;
        INSERT INTO vmproxy_cutover.migrations SELECT id, format('DELETE FROM ONLY %s', id) WHERE NOT is_new;
        CALL vmproxy_cutover.publish(id);
        CALL vmproxy_cutover.hide(id);
    END IF;
END $$;

-- Returns null if the current command is carried. Otherwise it changes nothing, and returns a reason, which may be empty.
CREATE FUNCTION vmproxy_cutover.carry(tag text) RETURNS text LANGUAGE plpgsql SET lock_timeout = '200ms' SET jit = off AS $$
DECLARE
    relations regclass[];
    added regclass[];
    altered regclass;
    change record;
BEGIN
    IF tag !~ '^((CREATE|ALTER) (TABLE|SEQUENCE)|CREATE INDEX|COMMENT|GRANT|REVOKE)$'
        OR EXISTS (SELECT FROM vmproxy_cutover.ddl_log WHERE command !~ '^REFRESH')
    THEN
        RETURN '';
    END IF;
    relations := vmproxy_cutover.touched(tag);
    IF relations = '{}' THEN
        RETURN NULL;
    ELSIF current_setting('transaction_isolation') !~ '^read ' THEN
        RETURN 'an isolation level that can hide changes of the catalog';
    END IF;
    added := ARRAY(SELECT r FROM unnest(relations) r WHERE NOT EXISTS (SELECT FROM vmproxy_cutover.known WHERE id = r));

    FOR change IN
        SELECT id::regclass, part, statement, sum, step IS NULL OR (definition IS NOT NULL AND k.id IS NOT NULL) AS is_altered
        FROM (
            SELECT r::oid AS id, p.*, vmproxy_cutover.checksum(definition, statement) AS sum
            FROM unnest(relations) r, vmproxy_cutover.parts(r) p
        ) parts FULL JOIN (SELECT * FROM vmproxy_cutover.known WHERE id = ANY (relations::oid[])) k USING (id, part)
        -- A setting that cannot be carried has no checksum, so it may have changed.
        WHERE sum IS DISTINCT FROM k.checksum OR (sum IS NULL AND (k.id IS NULL OR tag IN ('GRANT', 'REVOKE')))
        ORDER BY is_altered DESC, step, id, part
    LOOP
        IF change.is_altered THEN
            RAISE '% was changed', change.part;
        ELSIF change.statement IS NULL THEN
            RAISE '% has an option or function that is not carried', change.part;
        ELSIF change.part = 'owner' THEN
            IF change.id <> ALL (added) AND change.id NOT IN (SELECT id FROM vmproxy_cutover.created) THEN
                RAISE 'owner was changed';
            END IF;
            INSERT INTO vmproxy_cutover.created SELECT oid, relowner FROM pg_class WHERE oid = change.id
            ON CONFLICT (id) DO UPDATE SET owner = excluded.owner;
        END IF;
        INSERT INTO vmproxy_cutover.migrations
        SELECT format('%s (%s)', change.id, change.part), change.statement WHERE change.statement <> '';
        INSERT INTO vmproxy_cutover.known VALUES (change.id, change.part, change.sum)
        ON CONFLICT (id, part) DO UPDATE SET checksum = excluded.checksum;
    END LOOP;

    INSERT INTO vmproxy_cutover.nested DEFAULT VALUES;
    FOR altered IN SELECT oid FROM pg_class WHERE oid = ANY (relations) AND relkind = 'r' AND tag ~ 'TABLE' LOOP
        CALL vmproxy_cutover.start_publishing(altered, altered = ANY (added));
    END LOOP;
    DELETE FROM vmproxy_cutover.nested;
    RETURN NULL;
EXCEPTION WHEN OTHERS THEN
    RETURN SQLERRM;
END $$;

CREATE EVENT TRIGGER vmproxy_cutover_rewrite ON table_rewrite EXECUTE FUNCTION vmproxy_cutover.log_ddl();
ALTER EVENT TRIGGER vmproxy_cutover_rewrite ENABLE ALWAYS;
