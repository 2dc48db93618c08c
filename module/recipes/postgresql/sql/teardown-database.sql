-- Without its slot, a subscription can be dropped while the other server is down.
SELECT 'ALTER SUBSCRIPTION vmproxy_cutover DISABLE', 'ALTER SUBSCRIPTION vmproxy_cutover SET (slot_name = NONE)',
    'DROP SUBSCRIPTION vmproxy_cutover'
FROM pg_subscription JOIN pg_database d ON d.oid = subdbid WHERE subname = 'vmproxy_cutover' AND datname = current_database()
\gexec

-- A schema of this name that another role owns is not the recipe's, and its code must not run as the superuser.
SELECT count(*) > 0 AS installed FROM pg_namespace n JOIN pg_roles r ON r.oid = nspowner
WHERE nspname = 'vmproxy_cutover' AND rolsuper AND to_regclass('vmproxy_cutover.identities') IS NOT NULL \gset
\if :installed
    -- Undoes hide.sql.
    SELECT to_regproc('vmproxy_cutover.forget_dropped') IS NOT NULL AS is_hidden \gset
    \if :is_hidden
        BEGIN;
        CALL vmproxy_cutover.forget_dropped();
        CALL vmproxy_cutover.reveal(NULL);
        DELETE FROM pg_depend
        WHERE deptype = 'e' AND refobjid = (SELECT oid FROM pg_extension WHERE extname = 'plpgsql')
            AND (pg_identify_object(classid, objid, 0)).identity ~ '^vmproxy_cutover';
        COMMIT;
    \endif
    DROP EVENT TRIGGER IF EXISTS vmproxy_cutover_start;
    DROP EVENT TRIGGER IF EXISTS vmproxy_cutover_rewrite;
    DROP EVENT TRIGGER IF EXISTS vmproxy_cutover_ddl;
    DROP EVENT TRIGGER IF EXISTS vmproxy_cutover_drop;
    DROP PUBLICATION IF EXISTS vmproxy_cutover;

    SELECT format('CALL vmproxy_cutover.retry_while_locked(%s, %L)', oid,
        format('ALTER TABLE ONLY %s REPLICA IDENTITY %s', relation, original))
    FROM vmproxy_cutover.identities JOIN pg_class ON oid = relation WHERE relreplident = 'f' \gexec

    -- If a member of plpgsql were left, this would drop the language. The empty block would then fail, and undo that.
    BEGIN;
    DROP SCHEMA vmproxy_cutover CASCADE;
    DO 'BEGIN END';
    COMMIT;
\endif
