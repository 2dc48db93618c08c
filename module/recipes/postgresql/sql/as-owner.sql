-- Runs queries as other roles, because their code must not run as the superuser. Even planning a query can run a table's code.
-- Needs tables.sql.

CREATE TEMPORARY TABLE foreign_expressions AS SELECT * FROM pg_temp.foreign_code();

-- The tables of superusers that have another role's code.
CREATE TEMPORARY TABLE exposed_tables AS
SELECT relation FROM pg_temp.foreign_expressions JOIN pg_class c ON c.oid = relation JOIN pg_roles r ON r.oid = relowner
WHERE rolsuper;

-- Returns the error if a name is not found, or else what the query returns. It undoes the query, which may have changed settings.
CREATE FUNCTION pg_temp.try(query text) RETURNS text LANGUAGE plpgsql STRICT AS $$
DECLARE
    result text;
BEGIN
    EXECUTE query INTO result;
    RAISE SQLSTATE 'VM000';
EXCEPTION
    WHEN SQLSTATE 'VM000' THEN RETURN nullif(result, '');
    WHEN undefined_function OR undefined_table OR undefined_object THEN RETURN sqlerrm;
    WHEN OTHERS OR assert_failure THEN RETURN NULL;
END $$;
GRANT EXECUTE ON FUNCTION pg_temp.try TO PUBLIC;

-- Unlike SET ROLE, a function of the role cannot be left.
CREATE PROCEDURE pg_temp.prepare_roles(roles oid[]) LANGUAGE plpgsql AS $$
DECLARE
    id oid;
BEGIN
    FOR id IN SELECT DISTINCT r FROM unnest(roles) r WHERE to_regproc('pg_temp.try_as_' || r) IS NULL LOOP
        EXECUTE format('CREATE FUNCTION pg_temp.try_as_%s(query text) RETURNS text LANGUAGE sql SECURITY DEFINER AS %L', id,
            'SELECT pg_temp.try(query)');
        EXECUTE format('ALTER FUNCTION pg_temp.try_as_%s OWNER TO %s', id, id::regrole);
        -- Otherwise one role's code could call the function of another.
        UPDATE pg_proc SET proacl = '{}' WHERE oid = format('pg_temp.try_as_%s', id)::regproc;
    END LOOP;
END $$;

CREATE FUNCTION pg_temp.try_as(id oid, query text) RETURNS text LANGUAGE sql STRICT SET lock_timeout = '1s' AS $$
    SELECT pg_temp.try(format('SELECT pg_temp.try_as_%s(%L)', id, query))
$$;

CREATE FUNCTION pg_temp.try_on(relation oid, query text) RETURNS text LANGUAGE sql STRICT AS $$
    SELECT pg_temp.try_as(relowner, query) FROM pg_class
    WHERE oid = $1 AND oid NOT IN (SELECT e.relation FROM pg_temp.exposed_tables e)
$$;
