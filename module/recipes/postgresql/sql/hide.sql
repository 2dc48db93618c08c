-- Keeps the recipe's objects out of the application's dumps. pg_dump omits the members of an extension, and every database that
-- can run the recipe has plpgsql. A cascade that reaches a member drops its extension, so no member depends on a user's object.
-- Repeating this hides the objects that have been added since. reveal.sql undoes it.

\ir privileges.sql

INSERT INTO pg_depend
SELECT p.tableoid, p.oid, 0, e.tableoid, e.oid, 0, 'e' FROM pg_publication p, pg_extension e
WHERE pubname = 'vmproxy_cutover' AND extname = 'plpgsql'
    AND NOT EXISTS (SELECT FROM pg_depend WHERE (classid, objid, deptype) = (p.tableoid, p.oid, 'e'));
CALL vmproxy_cutover.hide(NULL);

SELECT format('ALTER EXTENSION plpgsql ADD %s %s', type, identity)
FROM (
    SELECT classid, objid FROM pg_depend
    WHERE (refclassid, refobjid) = ('pg_namespace'::regclass, 'vmproxy_cutover'::regnamespace)
    UNION SELECT 'pg_namespace'::regclass, 'vmproxy_cutover'::regnamespace
    UNION SELECT tableoid, oid FROM pg_event_trigger WHERE evtname ~ '^vmproxy_cutover_'
    EXCEPT SELECT classid, objid FROM pg_depend WHERE deptype = 'e'
) objects, pg_identify_object(classid, objid, 0)
WHERE EXISTS (SELECT FROM pg_extension WHERE extname = 'plpgsql') \gexec
