-- A load that writes to one hot row, to a table without a key, and to the first ten rows of each table named in seeds.
CREATE TABLE seeds (name text PRIMARY KEY);
CREATE TABLE hot AS SELECT 0 AS n;
CREATE TABLE ledger (n int);

CREATE FUNCTION write(pick int) RETURNS int LANGUAGE plpgsql AS $$
DECLARE seed text := (SELECT name FROM seeds OFFSET pick % greatest(1, (SELECT count(*) FROM seeds)) LIMIT 1);
BEGIN
    BEGIN
        EXECUTE format('UPDATE %I SET n = n + 1 WHERE id = %s', coalesce(seed, 'none'), 1 + pick % 10);
    EXCEPTION WHEN undefined_table THEN NULL;
    END;
    INSERT INTO ledger VALUES (pick);
    UPDATE hot SET n = n + 1;
    RETURN 1;
END $$;

-- The predicate of an index that can be given an extra entry.
CREATE FUNCTION indexed(id int, omitted int) RETURNS boolean IMMUTABLE LANGUAGE plpgsql
AS $$BEGIN RETURN id <> omitted OR current_setting('test.indexes_all', true) IS NOT DISTINCT FROM 'on'; END$$;
