-- An apply worker writes its error only to the log, which SQL cannot read. These routines find it by trying the same changes.

CREATE FUNCTION vmproxy_cutover.read_number(message bytea, at int, size int) RETURNS bigint LANGUAGE sql IMMUTABLE
AS $$SELECT ('x' || lpad(encode(substr(message, at, size), 'hex'), 16, '0'))::bit(64)::bigint$$;

CREATE FUNCTION vmproxy_cutover.read_name(message bytea, INOUT at int, OUT name text) LANGUAGE plpgsql AS $$
BEGIN
    name := convert_from(substr(message, at, position('\x00'::bytea IN substr(message, at)) - 1), getdatabaseencoding());
    at := at + octet_length(name) + 1;
END $$;

-- Returns a row's values as SQL literals. A null stands for a large value that an UPDATE has not changed.
CREATE FUNCTION vmproxy_cutover.read_row(message bytea, INOUT at int, OUT literals text[]) LANGUAGE plpgsql AS $$
DECLARE
    count int := vmproxy_cutover.read_number(message, at + 1, 2);
    kind text;
    size int;
BEGIN
    at := at + 3;
    FOR i IN 1..count LOOP
        kind := chr(get_byte(message, at - 1));
        size := CASE kind WHEN 't' THEN vmproxy_cutover.read_number(message, at + 1, 4) END;
        literals[i] := CASE kind WHEN 'n' THEN 'NULL'
            WHEN 't' THEN quote_literal(convert_from(substr(message, at + 5, size), getdatabaseencoding())) END;
        at := at + 1 + coalesce(4 + size, 0);
    END LOOP;
END $$;

-- Runs a command with the rights that the worker has for a table. The caller rolls it back.
CREATE PROCEDURE vmproxy_cutover.replay_command(relation regclass, command text) LANGUAGE plpgsql AS $$
DECLARE
    owner regrole := (SELECT relowner FROM pg_class WHERE oid = relation);
    runner text := format('pg_temp.run_as_%s', owner::oid);
BEGIN
    IF owner IS NULL OR NOT EXISTS (
        SELECT FROM pg_subscription s JOIN pg_database d ON d.oid = subdbid
        WHERE subname = 'vmproxy_cutover' AND datname = current_database() AND to_jsonb(s) ->> 'subrunasowner' = 'false'
    ) THEN
        EXECUTE command;
        RETURN;
    END IF;
    -- The owner's code can alter this function, so each command gets it again.
    EXECUTE format('CREATE OR REPLACE FUNCTION %s(text) RETURNS void LANGUAGE plpgsql SECURITY DEFINER AS %L', runner,
        'BEGIN EXECUTE $1; END');
    EXECUTE format('ALTER FUNCTION %s(text) OWNER TO %s', runner, owner);
    UPDATE pg_proc SET proacl = '{}' WHERE oid = format('%s(text)', runner)::regprocedure;
    EXECUTE format('SELECT %s($1::text)', runner) USING command;
    -- The owner's code may have changed it.
    SET LOCAL search_path = pg_catalog, pg_temp;
END $$;

-- Applies messages of pgoutput, each after its length, and rolls them back. Returns the first error with its table, or else only
-- the first table. A migration that this server rejects is permanent, unlike a conflict that an operator can resolve.
CREATE FUNCTION vmproxy_cutover.replay(stream bytea, OUT object text, OUT error text, OUT is_permanent boolean)
LANGUAGE plpgsql SET lock_timeout = '2s' AS $$
DECLARE
    next int := 1;
    message bytea;
    kind text;
    at int;
    tables jsonb := '{}';
    described jsonb;
    namespace text;
    name text;
    is_full boolean;
    is_key boolean;
    columns jsonb;
    old text[];
    new text[];
    command text;
    first text;
BEGIN
    WHILE next < length(stream) AND clock_timestamp() < statement_timestamp() + '5 s' LOOP
        message := substr(stream, next + 4, vmproxy_cutover.read_number(stream, next, 4)::int);
        next := next + 4 + length(message);
        kind := chr(get_byte(message, 0));
        IF kind = 'R' THEN
            SELECT * INTO at, namespace FROM vmproxy_cutover.read_name(message, 6);
            SELECT * INTO at, name FROM vmproxy_cutover.read_name(message, at);
            described := jsonb_build_object('name', format('%I.%I', namespace, name));
            is_full := chr(get_byte(message, at - 1)) = 'f';
            columns := '[]';
            at := at + 3;
            WHILE at < length(message) LOOP
                is_key := get_byte(message, at - 1) = 1;
                SELECT * INTO at, name FROM vmproxy_cutover.read_name(message, at + 1);
                -- Only the operators of built-in types are found without a search path.
                columns := columns || jsonb_build_object('name', name, 'is_key', is_key,
                    'has_operator', NOT is_full AND vmproxy_cutover.read_number(message, at, 4) < 10000);
                at := at + 8;
            END LOOP;
            described := described || jsonb_build_object('columns', columns);
            tables := tables || jsonb_build_object(vmproxy_cutover.read_number(message, 2, 4), described);
        ELSIF kind = 'T' THEN
            SELECT string_agg(t, ', '), 'TRUNCATE ' || string_agg('ONLY ' || t, ', ') INTO object, command
            FROM generate_series(7, length(message), 4) i,
                jsonb_extract_path_text(tables, vmproxy_cutover.read_number(message, i, 4)::text, 'name') t;
            is_permanent := false;
            EXECUTE command;
        ELSIF kind IN ('I', 'U', 'D') THEN
            described := tables -> vmproxy_cutover.read_number(message, 2, 4)::text;
            object := described ->> 'name';
            is_permanent := object = 'vmproxy_cutover.migrations';
            SELECT * INTO at, old FROM vmproxy_cutover.read_row(message, 6);
            new := old;
            IF at < length(message) THEN
                new := (vmproxy_cutover.read_row(message, at)).literals;
            END IF;
            SELECT format(CASE kind
                    WHEN 'I' THEN 'INSERT INTO %1$s (%2$s) OVERRIDING SYSTEM VALUE VALUES (%3$s)'
                    WHEN 'U' THEN 'UPDATE ONLY %1$s SET %4$s WHERE ctid = (SELECT ctid FROM ONLY %1$s WHERE %5$s LIMIT 1)'
                    ELSE 'DELETE FROM ONLY %1$s WHERE ctid = (SELECT ctid FROM ONLY %1$s WHERE %5$s LIMIT 1)'
                END, object, string_agg(quote_ident(c.name), ', '), string_agg(new[i], ', '),
                string_agg(quote_ident(c.name) || ' = ' || new[i], ', ') FILTER (WHERE attidentity IS DISTINCT FROM 'a'),
                string_agg(format(CASE WHEN old[i] = 'NULL' THEN '%I IS %s' WHEN has_operator THEN '%I = %s'
                    ELSE 'concat(%I) = %s' END, c.name, old[i]), ' AND ') FILTER (WHERE c.is_key AND old[i] IS NOT NULL))
            INTO command
            FROM ROWS FROM (jsonb_to_recordset(described -> 'columns') AS (name text, is_key boolean, has_operator boolean))
                WITH ORDINALITY c (name, is_key, has_operator, i)
                LEFT JOIN pg_attribute ON (attrelid, attname) = (to_regclass(object), c.name::pg_catalog.name);
            IF is_permanent THEN
                EXECUTE format('SELECT ''the migration of '' || %s', new[1]) INTO object;
            END IF;
            first := coalesce(first, object);
            CALL vmproxy_cutover.replay_command(to_regclass(described ->> 'name'), command);
        END IF;
    END LOOP;
    RAISE query_canceled;
EXCEPTION
    -- The worker commits a new label of an enum before it uses it.
    WHEN query_canceled OR lock_not_available OR deadlock_detected OR unsafe_new_enum_value_usage THEN
        object := first;
        is_permanent := false;
    WHEN OTHERS OR assert_failure THEN
        is_permanent := is_permanent IS TRUE AND SQLSTATE !~ '^5[3578]';
        -- Any other syntax error comes from a row without a column that a statement can write or compare.
        error := CASE WHEN is_permanent OR SQLSTATE <> '42601' THEN SQLERRM END;
END $$;
