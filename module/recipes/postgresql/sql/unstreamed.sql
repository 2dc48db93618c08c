-- Routines for the final copy, which carries what logical replication does not.

-- Fenced clients get no more responses, but their statements may still be running and holding locks.
CREATE PROCEDURE vmproxy_cutover.end_transactions() LANGUAGE plpgsql AS $$
DECLARE
    this_database oid := (SELECT oid FROM pg_database WHERE datname = current_database());
    prepared text;
BEGIN
    LOOP
        PERFORM pg_terminate_backend(pid) FROM pg_stat_get_activity(NULL)
        WHERE datid = this_database AND backend_type = 'client backend' AND pid <> pg_backend_pid() AND state <> 'idle'
            AND NOT (starts_with(application_name, 'vmproxy_cutover verifier')
                AND usesysid IN (SELECT oid FROM pg_roles WHERE rolsuper))
            AND (application_name !~ '^Patroni( heartbeat| restapi)?$' OR usesysid <> 10);
        EXIT WHEN NOT FOUND;
        PERFORM pg_sleep(0.001), pg_stat_clear_snapshot();
    END LOOP;
    SELECT gid INTO prepared FROM pg_prepared_xact();
    IF FOUND THEN
        RAISE 'Prepared transaction ''%'' is open. Commit it or roll it back, and try again.', prepared;
    END IF;
END $$;

-- pg_sequence_last_value is much faster than a query, but returns null until the sequence's first use.
CREATE FUNCTION vmproxy_cutover.sequence_state(relation regclass, OUT value bigint, OUT called boolean) LANGUAGE plpgsql AS $$
BEGIN
    value := pg_sequence_last_value(relation);
    called := true;
    IF value IS NULL THEN
        EXECUTE format('SELECT last_value, is_called FROM %s', relation) INTO value, called;
    END IF;
END $$;

-- Replaces the contents and keeps the privileges and comment. A new object gets its owner's default privileges.
CREATE PROCEDURE vmproxy_cutover.import_large_object(id oid, owner name, content bytea) LANGUAGE plpgsql AS $$
DECLARE
    write_mode CONSTANT int := x'20000'::int;
    descriptor int;
BEGIN
    IF NOT EXISTS (SELECT FROM pg_largeobject_metadata WHERE oid = id) THEN
        PERFORM set_config('role', owner, true);
        PERFORM lo_create(id);
        RESET ROLE;
    END IF;
    EXECUTE format('ALTER LARGE OBJECT %s OWNER TO %I', id, owner);
    descriptor := lo_open(id, write_mode);
    PERFORM lo_truncate(descriptor, 0), lowrite(descriptor, content), lo_close(descriptor);
END $$;

-- Runs a statement that is given as bytes in the database's encoding.
CREATE FUNCTION vmproxy_cutover.run(statement bytea) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    EXECUTE convert_from(statement, getdatabaseencoding());
END $$;
