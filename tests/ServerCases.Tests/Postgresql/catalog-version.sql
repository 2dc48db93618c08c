-- Prints the statements that leave the sum of catalog-versions.sql as it was, and undoes each.
-- The table "catalogs" has the result of that file.
SELECT format($$CREATE TEMPORARY VIEW total AS
    WITH ignored AS (SELECT oid FROM pg_namespace WHERE nspname ~ '^(pg_toast|pg_temp_)')
    SELECT sum(hash) FROM (%s) hashes (place, hash)$$, string_agg(query, ' UNION ALL '))
FROM catalogs WHERE query <> '' \gexec
SET jit = off;
CREATE TEMPORARY TABLE first_total AS TABLE total;

CREATE FUNCTION pg_temp.unnoticed(statement text) RETURNS SETOF text LANGUAGE plpgsql AS $$
BEGIN
    EXECUTE statement;
    RETURN QUERY SELECT statement FROM total NATURAL JOIN first_total;
    RAISE 'undo';
EXCEPTION WHEN raise_exception THEN
END $$;
