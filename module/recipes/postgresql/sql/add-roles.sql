-- Adds placeholders for the wanted roles. The swap makes them real, and discard.sql drops those that remain.
BEGIN;
SELECT format('CREATE ROLE %I %s', name, CASE WHEN inherits THEN 'INHERIT' ELSE 'NOINHERIT' END),
    format('COMMENT ON ROLE %I IS %L', name, 'vmproxy_cutover placeholder')
FROM pg_temp.wanted_roles WHERE name NOT IN (SELECT rolname FROM pg_roles) \gexec

-- Only a superuser can own some objects, and index expressions run with their owner's privileges.
\if :privileges
    -- Nothing undoes a rebuild if the newer version fails, so it leaves the roles of the old copy as they are.
    \set rebuild ''
    \getenv rebuild VM_REBUILD
    CREATE TEMPORARY TABLE kept_roles AS SELECT rolname::text FROM pg_roles
    WHERE :'rebuild' <> '' AND shobj_description(oid, 'pg_authid') IS DISTINCT FROM 'vmproxy_cutover placeholder';

    SELECT format('ALTER ROLE %I SUPERUSER', name)
    FROM pg_temp.wanted_roles JOIN pg_roles ON rolname = name
    WHERE is_superuser AND NOT rolsuper AND name NOT IN (TABLE pg_temp.kept_roles) \gexec

    -- New standbys connect before the swap.
    \getenv direction VM_DIRECTION
    SELECT format('ALTER ROLE %I LOGIN REPLICATION PASSWORD %L', name, password)
    FROM pg_temp.wanted_roles WHERE streams AND :'direction' = 'forward' \gexec

    -- A membership that has been reversed since would be circular.
    DO $$
    DECLARE
        command text;
    BEGIN
        FOR command IN
            SELECT format('GRANT %I TO %I', parent, name) FROM pg_temp.wanted_roles, unnest(groups) parent
            WHERE name NOT IN (TABLE pg_temp.kept_roles) OR parent NOT IN (TABLE pg_temp.kept_roles)
        LOOP
            BEGIN
                EXECUTE command;
            EXCEPTION WHEN invalid_grant_operation THEN
            END;
        END LOOP;
    END $$;
\endif
COMMIT;
