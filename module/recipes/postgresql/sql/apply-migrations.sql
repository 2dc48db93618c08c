-- Makes the older server run the statements of migrations.sql. They arrive in order with the rows of their transaction.
CREATE TABLE vmproxy_cutover.migrations (object text, statement text);

CREATE FUNCTION vmproxy_cutover.apply_migration() RETURNS trigger LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
BEGIN
    EXECUTE NEW.statement;
    RETURN NULL;
END $$;

CREATE TRIGGER apply BEFORE INSERT ON vmproxy_cutover.migrations FOR EACH ROW EXECUTE FUNCTION vmproxy_cutover.apply_migration();
ALTER TABLE vmproxy_cutover.migrations ENABLE REPLICA TRIGGER apply;

-- A subscription skips the tables that it does not list. ALTER SUBSCRIPTION ... REFRESH would list them too late.
CREATE VIEW vmproxy_cutover.unsubscribed AS
SELECT s.oid AS srsubid, c.oid AS srrelid, 'r'::"char" AS srsubstate, '0/0'::pg_lsn AS srsublsn
FROM pg_class c, pg_subscription s JOIN pg_database d ON d.oid = subdbid
WHERE subname = 'vmproxy_cutover' AND datname = current_database() AND c.oid >= 16384 AND (relkind, relpersistence) = ('r', 'p')
    AND NOT EXISTS (SELECT FROM pg_subscription_rel WHERE (srsubid, srrelid) = (s.oid, c.oid));

INSERT INTO pg_subscription_rel TABLE vmproxy_cutover.unsubscribed;

-- Migrations change owners and indexes here. The verifier compares those with the newer server's.
UPDATE vmproxy_cutover.baseline SET catalog_checksum = NULL;

\ir apply-roles.sql

CREATE PROCEDURE vmproxy_cutover.adopt(relation regclass) LANGUAGE sql AS $$
    INSERT INTO pg_subscription_rel SELECT * FROM vmproxy_cutover.unsubscribed WHERE srrelid = relation
$$;

CREATE PROCEDURE vmproxy_cutover.set_owner(object text, remote oid, name text) LANGUAGE plpgsql AS $$
BEGIN
    EXECUTE format('ALTER %s OWNER TO %s', object, vmproxy_cutover.local_role(remote, name));
END $$;

-- An identity column rejects even DROP DEFAULT.
CREATE PROCEDURE vmproxy_cutover.set_default(relation regclass, name name, expression text) LANGUAGE plpgsql AS $$
BEGIN
    IF (SELECT attidentity = '' FROM pg_attribute WHERE (attrelid, attname) = (relation, name)) THEN
        EXECUTE format('ALTER TABLE ONLY %s ALTER %I %s', relation, name, coalesce('SET DEFAULT ' || expression, 'DROP DEFAULT'));
    END IF;
END $$;

CREATE PROCEDURE vmproxy_cutover.name_not_null(relation regclass, column_name name, name name) LANGUAGE sql AS $$
    UPDATE pg_constraint SET conname = name FROM pg_attribute
    WHERE (attrelid, attname) = (relation, column_name) AND (conrelid, contype, conkey[1]) = (relation, 'n', attnum)
$$;

CREATE PROCEDURE vmproxy_cutover.set_options(relation regclass, options text) LANGUAGE plpgsql AS $$
BEGIN
    UPDATE pg_class SET reloptions = NULL
    WHERE oid IN (relation, (SELECT reltoastrelid FROM pg_class WHERE oid = relation)) AND reloptions IS NOT NULL;
    EXECUTE concat('ALTER TABLE ' || relation || ' SET (' || options || ')');
END $$;

-- The table leaves the publication of the upgrade, which would forbid its updates without an identity.
CREATE PROCEDURE vmproxy_cutover.stop_publishing(id regclass) LANGUAGE plpgsql AS $$
BEGIN
    IF id IN (TABLE vmproxy_cutover.published) AND vmproxy_cutover.lacks_identity(id) THEN
        CALL vmproxy_cutover.unpublish(id);
    END IF;
END $$;

CREATE PROCEDURE vmproxy_cutover.set_identity(id regclass, identity text) LANGUAGE plpgsql AS $$
BEGIN
    DELETE FROM vmproxy_cutover.identities WHERE relation = id;
    EXECUTE format('ALTER TABLE ONLY %s REPLICA IDENTITY %s', id, identity);
    CALL vmproxy_cutover.stop_publishing(id);
END $$;

-- Null removes the entry.
CREATE PROCEDURE vmproxy_cutover.set_default_privileges(creator regrole, namespace regnamespace, kind "char", privileges jsonb)
LANGUAGE plpgsql AS $$
DECLARE
    command text := format('ALTER DEFAULT PRIVILEGES FOR ROLE %s %s', creator, 'IN SCHEMA ' || namespace);
    objects text := '{"r": "TABLES", "S": "SEQUENCES", "f": "FUNCTIONS", "T": "TYPES", "n": "SCHEMAS",
        "L": "LARGE OBJECTS"}'::json ->> kind::text;
    id oid;
BEGIN
    -- A grant makes the server create the entry, and a revocation makes it remove one that has only the defaults.
    EXECUTE format('%s GRANT ALL ON %s TO vmproxy_cutover_apply', command, objects);
    SELECT oid INTO STRICT id FROM pg_default_acl
    WHERE (defaclrole, defaclnamespace, defaclobjtype) = (creator, coalesce(namespace, 0), kind);
    PERFORM vmproxy_cutover.set_privileges('pg_default_acl', id, NULL, coalesce(privileges, '[]'));
    IF privileges IS NULL THEN
        UPDATE pg_default_acl SET defaclacl = acldefault(replace(kind, 'S', 's')::"char", creator)
        WHERE oid = id AND namespace IS NULL;
        EXECUTE format('%s REVOKE ALL ON %s FROM vmproxy_cutover_apply', command, objects);
    END IF;
END $$;

-- A partition loses an inherited constraint together with its parent.
CREATE PROCEDURE vmproxy_cutover.drop_constraint(relation regclass, name name) LANGUAGE plpgsql AS $$
BEGIN
    IF EXISTS (SELECT FROM pg_constraint WHERE (conrelid, conname, coninhcount) = (relation, name, 0)) THEN
        EXECUTE format('ALTER TABLE %s DROP CONSTRAINT %I CASCADE', relation, name);
    END IF;
    CALL vmproxy_cutover.stop_publishing(relation);
END $$;

CREATE PROCEDURE vmproxy_cutover.add_label(enum regtype, label text, following text, is_new_type boolean) LANGUAGE plpgsql AS $$
DECLARE
    id bigint := 0;
BEGIN
    EXECUTE format('ALTER TYPE %s ADD VALUE %L %s', enum, label, 'BEFORE ' || quote_literal(following));
    -- Only since 17 can the transaction that has created a type use an added label. Earlier servers recognize such a label by its
    -- OID, so it gets another. An odd one says nothing about the order.
    IF is_new_type THEN
        WHILE id % 2 = 0 LOOP
            id := pg_nextoid('pg_enum', 'oid', 'pg_enum_oid_index');
        END LOOP;
        UPDATE pg_enum SET oid = id WHERE (enumtypid, enumlabel) = (enum, label);
    END IF;
END $$;
