-- Keeps a role's function from changing definitions while a superuser's session runs it as that role: in an index build, ANALYZE,
-- autovacuum, replication or replay.sql. A later step would run what it has added as the superuser. The objects are in :schema.
CREATE FUNCTION :schema.forbid_ddl() RETURNS event_trigger LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
BEGIN
    IF has_table_privilege('pg_authid', 'UPDATE') OR NOT has_table_privilege(session_user, 'pg_authid', 'UPDATE') THEN
        RETURN;
    END IF;
    -- REFRESH MATERIALIZED VIEW CONCURRENTLY alters a temporary table.
    PERFORM FROM pg_event_trigger_ddl_commands() WHERE (object_type, schema_name) IS DISTINCT FROM ('table', 'pg_temp');
    IF NOT FOUND THEN
        RETURN;
    END IF;
    BEGIN
        -- No function tells whether this is a security-restricted operation, but one forbids this command.
        DEALLOCATE vmproxy_cutover;
    EXCEPTION WHEN insufficient_privilege THEN
    WHEN invalid_sql_statement_name THEN
        -- Clients may use SET ROLE and SECURITY DEFINER. A function can set application_name, but not its reset_val.
        IF current_setting('role') <> 'none' THEN
            RETURN;
        ELSIF (SELECT reset_val !~ '^vmproxy_cutover ' FROM pg_show_all_settings() WHERE name = 'application_name') THEN
            RETURN;
        END IF;
    END;
    RAISE 'A function of role % must not run % while VersionManager copies its database.', current_user, tg_tag;
END $$;

\set guard :schema _guard
CREATE EVENT TRIGGER :guard ON ddl_command_end EXECUTE FUNCTION :schema.forbid_ddl();
ALTER EVENT TRIGGER :guard ENABLE ALWAYS;
