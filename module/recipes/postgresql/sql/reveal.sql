-- Undoes hide.sql, if the database has the recipe's schema. It needs a transaction.
SELECT count(*) > 0 AS can_hide FROM pg_namespace n JOIN pg_roles r ON r.oid = nspowner
WHERE nspname = 'vmproxy_cutover' AND rolsuper AND to_regproc('vmproxy_cutover.forget_dropped') IS NOT NULL \gset
\if :can_hide
    CALL vmproxy_cutover.forget_dropped();
    CALL vmproxy_cutover.reveal(NULL);
    WITH members AS (
        DELETE FROM pg_depend
        WHERE deptype = 'e' AND refobjid = (SELECT oid FROM pg_extension WHERE extname = 'plpgsql')
            AND (pg_identify_object(classid, objid, 0)).identity ~ '^vmproxy_cutover'
        RETURNING classid, objid
    )
    DELETE FROM pg_init_privs WHERE (classoid, objoid) IN (TABLE members);
\endif
