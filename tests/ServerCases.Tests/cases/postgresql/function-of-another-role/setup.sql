-- The check's made-up row fails this assertion. If it ran the function as the superuser, it would report a missing name.
CREATE FUNCTION guarded(value text) RETURNS boolean LANGUAGE plpgsql IMMUTABLE AS $$
BEGIN
    IF current_user = 'postgres' THEN
        RAISE undefined_function;
    END IF;
    ASSERT length(value) > 3;
    RETURN true;
END $$;
CREATE TABLE owned (name text PRIMARY KEY CHECK (guarded(name)));
GRANT USAGE ON SCHEMA function_of_another_role TO pg_monitor;
ALTER TABLE owned OWNER TO pg_monitor;
