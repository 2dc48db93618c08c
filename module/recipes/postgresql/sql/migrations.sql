-- Carries common DDL to the older server. The event trigger compares the parts of each relation that a command has touched with
-- those that it knows, and writes the statements for the difference into a replicated table. See apply-migrations.sql.

-- A superuser runs these statements, so only one may write them, whatever privileges other roles have.
CREATE TABLE vmproxy_cutover.migrations (
    object text,
    statement text CHECK (has_table_privilege('pg_catalog.pg_authid', 'UPDATE'))
);
ALTER PUBLICATION vmproxy_cutover ADD TABLE vmproxy_cutover.migrations;

CREATE TABLE vmproxy_cutover.known (id oid, part text, step int, checksum bytea, PRIMARY KEY (id, part, step));

CREATE FUNCTION vmproxy_cutover.checksum(definition text, statement text) RETURNS bytea LANGUAGE sql
AS 'SELECT sha256(textsend(coalesce(definition, statement)))';

INSERT INTO vmproxy_cutover.known
SELECT relation, part, step, vmproxy_cutover.checksum(definition, statement)
FROM vmproxy_cutover.user_relations, vmproxy_cutover.parts(relation, false) WHERE relkind IN ('r', 'p', 'S', 'v', 'm', 'f');

CREATE VIEW vmproxy_cutover.names (classid, objid, kind, namespace, name, parent) AS
SELECT c.tableoid, oid, 'TABLE IF EXISTS', relnamespace, relname, inhparent
FROM pg_class c LEFT JOIN pg_inherits ON inhrelid = oid AND relispartition WHERE relkind IN ('r', 'p', 'S', 'f') AND oid >= 16384
UNION ALL
SELECT tableoid, oid, 'TYPE', typnamespace, typname, NULL FROM pg_type WHERE typtype = 'e'
UNION ALL
SELECT tableoid, oid, 'SCHEMA', NULL, nspname, NULL FROM pg_namespace;

-- What the older server has, and whether a migration has added it.
CREATE TABLE vmproxy_cutover.known_names AS SELECT *, false AS is_added FROM vmproxy_cutover.names;
ALTER TABLE vmproxy_cutover.known_names ADD PRIMARY KEY (objid, classid);
ANALYZE vmproxy_cutover.known, vmproxy_cutover.known_names;

\ir carry-objects.sql

-- Renames, moves or detaches an object. One command does only one of these. A sequence may have moved with its table.
CREATE PROCEDURE vmproxy_cutover.carry_name(catalog regclass, id oid) LANGUAGE plpgsql AS $$
BEGIN
    INSERT INTO vmproxy_cutover.migrations SELECT old_name, statement
    FROM vmproxy_cutover.known_names k JOIN vmproxy_cutover.names n USING (classid, objid, kind),
        concat_ws('.', k.namespace::regnamespace, quote_ident(k.name)) old_name, LATERAL (SELECT CASE
            WHEN n.name <> k.name THEN format('ALTER %s %s RENAME TO %I', kind, old_name, n.name)
            WHEN n.namespace <> k.namespace THEN format('ALTER %s %s SET SCHEMA %s', kind, old_name, n.namespace::regnamespace)
            WHEN n.parent IS NULL THEN 'ALTER TABLE ' || k.parent::regclass || ' DETACH PARTITION ' || old_name
        END) s (statement)
    WHERE (classid, objid) = (catalog, id) AND statement IS NOT NULL;
    INSERT INTO vmproxy_cutover.known_names
    SELECT n.*, true FROM vmproxy_cutover.names n LEFT JOIN vmproxy_cutover.known_names k USING (classid, objid)
    WHERE (classid, objid) = (catalog, id) AND (n.namespace, n.name, n.parent) IS DISTINCT FROM (k.namespace, k.name, k.parent)
    ON CONFLICT (objid, classid) DO UPDATE SET namespace = excluded.namespace, name = excluded.name, parent = excluded.parent;
END $$;

-- The relations that a command on a table may have changed.
CREATE FUNCTION vmproxy_cutover.affected(root oid) RETURNS oid[] LANGUAGE plpgsql AS $$
DECLARE
    tables oid[] := ARRAY[root];
BEGIN
    IF (SELECT relkind = 'p' OR relhassubclass FROM pg_class WHERE oid = root) THEN
        -- ATTACH and DETACH name only the parent, and leave its other partitions alone.
        WITH RECURSIVE moved AS (
            SELECT id FROM (
                SELECT inhrelid FROM pg_inherits WHERE inhparent = root
                UNION ALL SELECT objid FROM vmproxy_cutover.known_names WHERE parent = root
            ) partitions (id) GROUP BY id HAVING count(*) = 1
        ), tree AS (
            SELECT coalesce(id, root) AS id FROM (SELECT) one LEFT JOIN moved ON true
            UNION SELECT inhrelid FROM tree JOIN pg_inherits ON inhparent = id
        )
        SELECT root || array_agg(id) INTO tables FROM tree
        WHERE id = ANY (ARRAY(SELECT relation FROM pg_locks WHERE pid = pg_backend_pid()));
    END IF;
    RETURN tables || ARRAY(
        SELECT objid FROM pg_depend JOIN pg_sequence ON seqrelid = objid
        WHERE (classid, refclassid) = ('pg_class'::regclass, 'pg_class'::regclass) AND refobjid = ANY (tables));
END $$;

-- Carries the renaming of an index or constraint. carry_drop has removed the dropped ones from the known parts, so a table that
-- has lost one name and gained another has had a rename. Renaming a key's index renames the key too.
CREATE PROCEDURE vmproxy_cutover.carry_part_names(relations oid[]) LANGUAGE plpgsql AS $$
DECLARE
    renamed record;
    with_index oid[] := '{}';
BEGIN
    FOR renamed IN
        SELECT id::regclass, kind, min(part) FILTER (WHERE present.id IS NULL) AS old_part,
            min(part) FILTER (WHERE k.id IS NULL) AS new_part, bool_or(is_inherited) AS is_inherited
        FROM (
            SELECT indrelid, 'index ' || quote_ident(relname), false FROM pg_index JOIN pg_class ON oid = indexrelid
            WHERE indrelid = ANY (relations) AND (indisvalid OR relkind = 'I')
            UNION ALL
            SELECT conrelid, 'constraint ' || quote_ident(conname), contype = 'c' AND coninhcount > 0 FROM pg_constraint c
            WHERE conrelid = ANY (relations) AND contype NOT IN ('n', 't')
                AND NOT EXISTS (SELECT FROM pg_constraint p WHERE p.oid = c.conparentid AND p.confrelid <> c.confrelid)
        ) present (id, part, is_inherited) FULL JOIN (
            SELECT id, part FROM vmproxy_cutover.known WHERE id = ANY (relations) AND step IN (5000, 5001, 5004)
        ) k USING (id, part), split_part(part, ' ', 1) kind
        WHERE present.id IS NULL OR k.id IS NULL
        GROUP BY 1, 2 HAVING count(present.id) = 1 AND count(k.id) = 1 ORDER BY kind DESC
    LOOP
        IF renamed.kind = 'index' THEN
            -- An interrupted DROP INDEX CONCURRENTLY leaves the index, but invalid.
            CONTINUE WHEN EXISTS (SELECT FROM pg_index JOIN pg_class ON oid = indexrelid
                WHERE indrelid = renamed.id AND 'index ' || quote_ident(relname) = renamed.old_part);
            INSERT INTO vmproxy_cutover.migrations
            SELECT format('%s (%s)', renamed.id, renamed.old_part), format('ALTER INDEX %s.%s RENAME TO %s',
                relnamespace::regnamespace, substr(renamed.old_part, 7), substr(renamed.new_part, 7))
            FROM pg_class WHERE oid = renamed.id;
            with_index := with_index || renamed.id::oid;
        ELSIF NOT renamed.is_inherited AND renamed.id <> ALL (with_index) THEN
            INSERT INTO vmproxy_cutover.migrations VALUES (format('%s (%s)', renamed.id, renamed.old_part),
                format('ALTER TABLE %s RENAME %s TO %s', renamed.id, renamed.old_part, substr(renamed.new_part, 12)));
        END IF;
        UPDATE vmproxy_cutover.known SET part = renamed.new_part WHERE (id, part) = (renamed.id, renamed.old_part);
    END LOOP;
END $$;

-- Sends the rows that a table got while it could not be replicated, as in a restore, which adds the keys last. The command that
-- adds the key holds the table's lock meanwhile, and must not reach its own timeout.
CREATE PROCEDURE vmproxy_cutover.send_rows(id regclass) LANGUAGE plpgsql
SET datestyle = ISO SET intervalstyle = postgres SET extra_float_digits = 3 SET bytea_output = hex SET lc_monetary = 'C'
SET standard_conforming_strings = on AS $$
DECLARE
    deadline timestamptz := least(clock_timestamp() + interval '10 s',
        statement_timestamp() + nullif(current_setting('statement_timeout'), '0')::interval / 2);
    names text;
    literals text;
    template text;
    entry text;
    portion text[] := '{}';
    bytes bigint := 0;
    sent bigint := 0;
BEGIN
    IF EXISTS (SELECT FROM vmproxy_cutover.foreign_code()
        WHERE coalesce(relation, id::oid) IN (SELECT id::oid UNION SELECT relid::oid FROM pg_partition_ancestors(id)))
    THEN
        RAISE 'its rows were not replicated, and a superuser would run a role''s function for them';
    END IF;
    SELECT string_agg(quote_ident(attname), ', '), string_agg(format($f$format('%%L', t.%I)$f$, attname), $f$ || ',' || $f$)
    INTO names, literals FROM pg_attribute WHERE attrelid = id AND attnum > 0 AND NOT attisdropped AND attgenerated = '';
    template := $f$SET lc_monetary = 'C'; INSERT INTO %s (%s) OVERRIDING SYSTEM VALUE VALUES (%s); RESET lc_monetary$f$;
    -- The last entry is null. Each statement has about a megabyte.
    FOR entry IN EXECUTE format('SELECT %s FROM ONLY %s t UNION ALL SELECT NULL', literals, id) LOOP
        IF entry IS NOT NULL THEN
            portion := portion || entry;
            bytes := bytes + octet_length(entry) + 3;
        END IF;
        CONTINUE WHEN bytes = sent OR (entry IS NOT NULL AND bytes - sent < 1 << 20);
        IF bytes > 128 << 20 OR clock_timestamp() > deadline THEN
            RAISE 'its rows were not replicated, and are too many to send now';
        END IF;
        INSERT INTO vmproxy_cutover.migrations VALUES (id, format(template, id, names, array_to_string(portion, '),(')));
        portion := '{}';
        sent := bytes;
    END LOOP;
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
        AND (pg_get_replica_identity_index(id) IS NOT NULL
            OR (SELECT is_added FROM vmproxy_cutover.known_names WHERE (classid, objid) = ('pg_class'::regclass, id)))
    THEN
        EXECUTE format('LOCK ONLY %s', id);
        -- Unlike replicated changes, the statements below would run such a rule, as a superuser.
        IF EXISTS (SELECT FROM pg_rewrite WHERE ev_class = id AND ev_enabled IN ('A', 'R')) THEN
            RAISE 'its rows were not replicated, and it has a rule that is enabled on replicas';
        END IF;
        INSERT INTO vmproxy_cutover.migrations SELECT id, format('DELETE FROM ONLY %s', id) WHERE NOT is_new;
        IF pg_relation_size(id) > 0 THEN
            CALL vmproxy_cutover.send_rows(id);
        END IF;
        CALL vmproxy_cutover.publish(id);
    END IF;
END $$;

CREATE PROCEDURE vmproxy_cutover.carry_relations(relations oid[], tag text) LANGUAGE plpgsql AS $$
DECLARE
    attach_table CONSTANT int := 5002;
    attach_index CONSTANT int := 5003;
    added oid[] := ARRAY(SELECT r FROM unnest(relations) r WHERE NOT EXISTS (SELECT FROM vmproxy_cutover.known WHERE id = r));
    altered regclass;
    change record;
BEGIN
    FOR altered IN SELECT oid FROM pg_class WHERE oid = ANY (relations) ORDER BY relkind = 'S' LOOP
        CALL vmproxy_cutover.carry_name('pg_class', altered);
    END LOOP;
    IF tag IN ('ALTER INDEX', 'ALTER TABLE') THEN
        CALL vmproxy_cutover.carry_part_names(relations);
    END IF;
    FOR change IN
        SELECT id::regclass, part, step, statement, sum, parts.id IS NULL AS is_gone,
            parts.id IS NULL OR (definition IS NOT NULL AND k.id IS NOT NULL) AS is_altered
        FROM (
            SELECT r AS id, p.*, vmproxy_cutover.checksum(definition, statement) AS sum, depth
            FROM (SELECT DISTINCT unnest(relations)) ids (r), LATERAL (SELECT count(*) FROM pg_partition_ancestors(r)) a (depth),
                vmproxy_cutover.parts(r, r = ANY (added)) p
        ) parts FULL JOIN (SELECT * FROM vmproxy_cutover.known WHERE id = ANY (relations)) k USING (id, part, step)
        WHERE sum IS DISTINCT FROM k.checksum
        -- Parents come first, because their statements recurse. But an index is valid only once its own partitions are attached.
        ORDER BY is_altered DESC, CASE step WHEN attach_index THEN attach_table ELSE step END,
            CASE WHEN step IN (attach_table, attach_index) THEN -depth ELSE depth END, step, id, part
    LOOP
        IF change.is_gone AND change.step IN (attach_table, attach_index) THEN
            DELETE FROM vmproxy_cutover.known WHERE (id, part, step) = (change.id, change.part, change.step);
            CONTINUE;
        ELSIF change.is_altered THEN
            RAISE '% was changed', change.part;
        ELSIF change.statement IS NULL THEN
            RAISE '% has an option or function that is not carried', change.part;
        ELSIF change.part = 'owner' THEN
            CALL vmproxy_cutover.record_owner('pg_class', change.id);
        END IF;
        INSERT INTO vmproxy_cutover.migrations
        SELECT format('%s (%s)', change.id, change.part), change.statement WHERE change.statement <> '';
        INSERT INTO vmproxy_cutover.known VALUES (change.id, change.part, change.step, change.sum)
        ON CONFLICT (id, part, step) DO UPDATE SET checksum = excluded.checksum;
    END LOOP;

    INSERT INTO vmproxy_cutover.nested DEFAULT VALUES;
    FOR altered IN SELECT oid FROM pg_class WHERE oid = ANY (relations) AND relkind = 'r' AND tag ~ 'TABLE|SCHEMA' LOOP
        CALL vmproxy_cutover.start_publishing(altered, altered = ANY (added));
    END LOOP;
    DELETE FROM vmproxy_cutover.nested;
END $$;

-- Returns null if the current command is carried. Otherwise it changes nothing, and returns a reason, which may be empty.
CREATE FUNCTION vmproxy_cutover.carry(tag text) RETURNS text LANGUAGE plpgsql
SET lock_timeout = '200ms' SET jit = off SET quote_all_identifiers = off AS $$
DECLARE
    command record;
    relations oid[] := '{}';
    others oid[] := '{}';
    has_grant boolean := false;
BEGIN
    IF tag !~ '^((CREATE|ALTER) (TABLE|SEQUENCE|INDEX|TYPE|SCHEMA|DEFAULT PRIVILEGES)|COMMENT|GRANT|REVOKE|DROP OWNED)$'
        OR EXISTS (SELECT FROM vmproxy_cutover.ddl_log l WHERE l.command !~ '^REFRESH')
    THEN
        RETURN '';
    END IF;
    FOR command IN
        SELECT classid, objid, object_type, c.oid AS relation, relkind IN ('S', 'p') OR (relkind = 'r'
            AND (relispartition OR NOT EXISTS (SELECT FROM pg_inherits WHERE c.oid IN (inhrelid, inhparent)))) AS is_plain
        FROM pg_event_trigger_ddl_commands() WITH ORDINALITY LEFT JOIN pg_class c ON c.oid = CASE classid
            WHEN 'pg_constraint'::regclass THEN (SELECT conrelid FROM pg_constraint WHERE oid = objid)
            WHEN 'pg_class'::regclass THEN coalesce((SELECT indrelid FROM pg_index WHERE indexrelid = objid), objid)
        END
        WHERE NOT vmproxy_cutover.is_temporary(object_identity) AND schema_name IS DISTINCT FROM 'vmproxy_cutover'
        ORDER BY ordinality
    LOOP
        IF current_setting('transaction_isolation') !~ '^read ' THEN
            RAISE 'an isolation level that can hide changes of the catalog';
        ELSIF command.object_type ~ '^(TABLE|SEQUENCE|SCHEMA|FUNCTION|PROCEDURE|ROUTINE|TYPE|DOMAIN)S?$' THEN
            has_grant := true;
        ELSIF command.relation < 16384 THEN
            RAISE 'a system catalog';
        ELSIF command.is_plain OR (tag = 'COMMENT' AND command.relation IS NOT NULL) THEN
            relations := relations || vmproxy_cutover.affected(command.relation);
        ELSIF command.object_type = 'type' AND (SELECT typtype = 'e' FROM pg_type WHERE oid = command.objid) THEN
            CALL vmproxy_cutover.carry_enum(command.objid, tag);
            others := others || command.objid;
        ELSIF command.object_type = 'schema' THEN
            INSERT INTO vmproxy_cutover.migrations
            SELECT name, 'CREATE SCHEMA ' || name FROM CAST(command.objid AS regnamespace) name WHERE tag = 'CREATE SCHEMA';
            -- The final copy finds refreshed views by the names in the log.
            IF EXISTS (SELECT FROM vmproxy_cutover.known_names JOIN pg_namespace n ON (n.tableoid, n.oid) = (classid, objid)
                WHERE objid = command.objid AND name <> nspname)
            THEN
                RAISE 'it was renamed';
            END IF;
            CALL vmproxy_cutover.carry_name('pg_namespace', command.objid);
            CALL vmproxy_cutover.carry_owner('pg_namespace', command.objid);
            others := others || command.objid;
        ELSE
            RAISE '%', CASE WHEN command.relation IS NULL THEN '' ELSE 'not a plain table' END;
        END IF;
    END LOOP;
    IF relations <> '{}' THEN
        CALL vmproxy_cutover.carry_relations(relations, tag);
    END IF;
    IF has_grant OR tag = 'DROP OWNED' THEN
        CALL vmproxy_cutover.carry_privileges(NULL);
    ELSIF relations || others <> '{}' THEN
        CALL vmproxy_cutover.carry_privileges(relations || others);
    END IF;
    RETURN NULL;
EXCEPTION WHEN OTHERS THEN
    RETURN SQLERRM;
END $$;

-- Makes the older server reject the current transaction, and so all later ones.
CREATE PROCEDURE vmproxy_cutover.stop_follower(object text) LANGUAGE sql AS $$
    INSERT INTO vmproxy_cutover.migrations VALUES (object, $stop$DO 'BEGIN RAISE ''it is not carried''; END'$stop$)
$$;

-- Returns whether the older server also drops what the current command has dropped.
CREATE FUNCTION vmproxy_cutover.carry_drop(tag text) RETURNS boolean LANGUAGE plpgsql
SET jit = off SET quote_all_identifiers = off AS $$
DECLARE
    dropped record;
    statement text;
BEGIN
    -- The older server would fill the column of later rows, by running its default as a superuser.
    FOR dropped IN SELECT * FROM pg_event_trigger_dropped_objects() WHERE object_type = 'table column' AND NOT is_temporary LOOP
        CALL vmproxy_cutover.stop_follower(dropped.object_identity);
    END LOOP;
    IF FOUND OR current_setting('transaction_isolation') !~ '^read '
        OR EXISTS (SELECT FROM vmproxy_cutover.ddl_log l WHERE l.command !~ '^REFRESH')
    THEN
        RETURN false;
    END IF;
    BEGIN
        FOR dropped IN
            SELECT * FROM pg_event_trigger_dropped_objects()
            WHERE NOT is_temporary AND NOT vmproxy_cutover.is_temporary(object_identity)
            ORDER BY original DESC
        LOOP
            statement := NULL;
            IF dropped.object_type IN ('materialized view', 'extension') OR dropped.schema_name = 'vmproxy_cutover' THEN
                RAISE feature_not_supported;
            ELSIF dropped.object_type = 'table constraint' THEN
                DELETE FROM vmproxy_cutover.known WHERE part = 'constraint ' || quote_ident(dropped.address_names[3])
                    AND id = to_regclass(format('%I.%I', VARIADIC dropped.address_names));
                -- The others are NOT NULL, or the server's own copies of a foreign key for the referenced partitions.
                statement := CASE WHEN FOUND THEN format('CALL vmproxy_cutover.drop_constraint(%L, %L)',
                    format('%I.%I', VARIADIC dropped.address_names), dropped.address_names[3]) END;
            ELSIF dropped.object_type = 'default acl' THEN
                statement := vmproxy_cutover.default_privileges(dropped.address_names, dropped.address_args, NULL);
            ELSIF dropped.original AND tag ~ '^DROP' AND dropped.object_type IN ('table', 'index', 'sequence', 'type') THEN
                statement := format('DROP %s IF EXISTS %s CASCADE', dropped.object_type, dropped.object_identity);
            -- A detached partition loses its parent's triggers on both servers.
            ELSIF dropped.original AND NOT (tag = 'ALTER TABLE' AND dropped.object_type IN ('default value', 'trigger')) THEN
                RAISE feature_not_supported;
            END IF;
            IF statement IS NOT NULL THEN
                INSERT INTO vmproxy_cutover.migrations VALUES (dropped.object_identity, statement);
                PERFORM set_config('vmproxy_cutover.has_dropped', 'on', true);
            END IF;
            IF dropped.object_type = 'index' AND tag <> 'DROP TABLE' THEN
                DELETE FROM vmproxy_cutover.known USING pg_class c WHERE c.oid = id
                    AND part = 'index ' || quote_ident(dropped.object_name)
                    AND relnamespace = to_regnamespace(quote_ident(dropped.schema_name));
            END IF;
            DELETE FROM vmproxy_cutover.known WHERE ('pg_class'::regclass, id) = (dropped.classid, dropped.objid);
            DELETE FROM vmproxy_cutover.known_names WHERE (classid, objid) = (dropped.classid, dropped.objid);
            DELETE FROM vmproxy_cutover.known_owners WHERE (classid, objid) = (dropped.classid, dropped.objid);
        END LOOP;
        RETURN true;
    EXCEPTION WHEN OTHERS THEN
        RETURN false;
    END;
END $$;

CREATE EVENT TRIGGER vmproxy_cutover_rewrite ON table_rewrite EXECUTE FUNCTION vmproxy_cutover.log_ddl();
ALTER EVENT TRIGGER vmproxy_cutover_rewrite ENABLE ALWAYS;
