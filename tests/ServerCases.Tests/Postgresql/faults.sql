-- Subscribers before 14.8 skip changes to these rows.
CREATE TABLE events (n int, obsolete int, body text);
INSERT INTO events SELECT n, n, repeat('x', 100) FROM generate_series(1, 20000) n;
ALTER TABLE events DROP obsolete;

CREATE TABLE stamps (id serial PRIMARY KEY, transaction bigint DEFAULT txid_current(), object oid DEFAULT lo_create(0));
CREATE PROCEDURE waste(count int) LANGUAGE plpgsql AS $$
BEGIN
    FOR n IN 1..count LOOP
        PERFORM txid_current(), pg_nextoid('pg_class', 'oid', 'pg_class_oid_index');
        ROLLBACK;
    END LOOP;
END $$;

-- The primary key keeps the entry of a deleted row, whose place another row takes, as after a parallel vacuum of 14.0.
-- The partial index has too many entries, and the expression index has the right number with a wrong key.
CREATE TABLE damaged (id int PRIMARY KEY) WITH (autovacuum_enabled = off);
INSERT INTO damaged SELECT generate_series(1, 10);
CREATE INDEX sound ON damaged ((-id)) WHERE id > 7;
DELETE FROM damaged WHERE id = 5;
UPDATE pg_index SET indisready = false WHERE indexrelid = 'damaged_pkey'::regclass;
VACUUM damaged;
UPDATE pg_index SET indisready = true WHERE indexrelid = 'damaged_pkey'::regclass;
INSERT INTO damaged VALUES (999);
CREATE FUNCTION is_low(int) RETURNS boolean IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN $1 < 4; END';
CREATE INDEX damaged_partial ON damaged (id) WHERE is_low(id);
CREATE INDEX damaged_expression ON damaged (is_low(id));
CREATE OR REPLACE FUNCTION is_low(int) RETURNS boolean IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN $1 < 3; END';

-- With the setting test.fails, REINDEX CONCURRENTLY leaves its temporary index behind.
CREATE FUNCTION fragile(int) RETURNS int IMMUTABLE LANGUAGE plpgsql
AS $$BEGIN ASSERT current_setting('test.fails', true) IS NULL; RETURN $1; END$$;
CREATE TABLE documents (id serial PRIMARY KEY);
INSERT INTO documents DEFAULT VALUES;
CREATE INDEX nightly ON documents (fragile(id));
