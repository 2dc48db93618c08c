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

CREATE PROCEDURE vmproxy_cutover.adopt(relation regclass) LANGUAGE sql AS $$
    INSERT INTO pg_subscription_rel SELECT * FROM vmproxy_cutover.unsubscribed WHERE srrelid = relation;
    INSERT INTO vmproxy_cutover.created SELECT oid, relowner FROM pg_class WHERE oid = relation
    ON CONFLICT (id) DO UPDATE SET owner = excluded.owner;
$$;

CREATE PROCEDURE vmproxy_cutover.set_privileges(relation regclass, grants text[]) LANGUAGE plpgsql AS $$
DECLARE
    command text;
BEGIN
    FOR command IN
        SELECT format('REVOKE ALL ON %s FROM %s CASCADE', relation,
            CASE grantee WHEN 0 THEN 'PUBLIC' ELSE grantee::regrole::text END)
        FROM (
            SELECT relowner FROM pg_class WHERE oid = relation
            UNION SELECT (aclexplode(relacl)).grantee FROM pg_class WHERE oid = relation
            UNION SELECT (aclexplode(attacl)).grantee FROM pg_attribute WHERE attrelid = relation
        ) grantees (grantee)
    LOOP
        EXECUTE command;
    END LOOP;
    FOREACH command IN ARRAY grants LOOP
        CONTINUE WHEN starts_with(command, 'GRANT MAINTAIN') AND current_setting('server_version_num')::int < 170000;
        EXECUTE command;
    END LOOP;
END $$;

-- For a relation with the default privileges, which it keeps.
CREATE PROCEDURE vmproxy_cutover.revoke_column_privileges(relation regclass) LANGUAGE plpgsql AS $$
DECLARE
    command text;
BEGIN
    FOR command IN
        SELECT DISTINCT format('REVOKE ALL (%I) ON %s FROM %s CASCADE', attname, relation,
            CASE grantee WHEN 0 THEN 'PUBLIC' ELSE grantee::regrole::text END)
        FROM pg_attribute, aclexplode(attacl) WHERE attrelid = relation AND NOT attisdropped
    LOOP
        EXECUTE command;
    END LOOP;
END $$;
