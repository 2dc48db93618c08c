-- Keeps the recipe's objects out of the application's dumps. pg_dump omits the members of an extension, and every database that
-- can run the recipe has plpgsql. A cascade that reaches a member drops its extension, so no member depends on a user's object.
-- teardown-database.sql undoes this.

\ir privileges.sql

-- No command makes a table's entry in a publication a member. That replaces its dependency on the table. Null means all tables.
CREATE PROCEDURE vmproxy_cutover.hide(relation regclass) LANGUAGE sql AS $$
    UPDATE pg_depend SET refclassid = e.tableoid, refobjid = e.oid, deptype = 'e'
    FROM pg_extension e, pg_publication_rel r JOIN pg_publication p ON p.oid = prpubid
    WHERE (classid, objid, refclassid) = (r.tableoid, r.oid, 'pg_class'::regclass) AND pubname = 'vmproxy_cutover'
        AND extname = 'plpgsql' AND prrelid = coalesce(relation, prrelid)
$$;

-- So DROP TABLE leaves the entry, and the event trigger removes it.
CREATE PROCEDURE vmproxy_cutover.forget_dropped() LANGUAGE sql AS $$
    WITH entries AS (
        DELETE FROM pg_publication_rel r WHERE NOT EXISTS (SELECT FROM pg_class WHERE oid = prrelid) RETURNING tableoid, r.oid
    )
    DELETE FROM pg_depend WHERE (classid, objid) IN (TABLE entries)
$$;

CALL vmproxy_cutover.hide(NULL);
INSERT INTO pg_depend
SELECT p.tableoid, p.oid, 0, e.tableoid, e.oid, 0, 'e' FROM pg_publication p, pg_extension e
WHERE pubname = 'vmproxy_cutover' AND extname = 'plpgsql';

SELECT format('ALTER EXTENSION plpgsql ADD %s %s', type, identity)
FROM (
    SELECT classid, objid FROM pg_depend
    WHERE (refclassid, refobjid) = ('pg_namespace'::regclass, 'vmproxy_cutover'::regnamespace)
    UNION SELECT 'pg_namespace'::regclass, 'vmproxy_cutover'::regnamespace
    UNION SELECT tableoid, oid FROM pg_event_trigger WHERE evtname ~ '^vmproxy_cutover_'
) objects, pg_identify_object(classid, objid, 0)
WHERE EXISTS (SELECT FROM pg_extension WHERE extname = 'plpgsql') \gexec
