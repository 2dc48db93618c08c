-- Subscribers before 14.8 skip changes to these rows.
CREATE TABLE events (n int, obsolete int, body text);
INSERT INTO events SELECT n, n, repeat('x', 100) FROM generate_series(1, 100000) n;
ALTER TABLE events DROP obsolete;

-- Since 18.2, the index hashes labels that are not in ASCII differently.
CREATE EXTENSION ltree;
CREATE TABLE pages (id int PRIMARY KEY, path ltree);
INSERT INTO pages SELECT n, (CASE n % 20 WHEN 0 THEN chr(220) || 'bersicht' ELSE 'top' || n % 97 END || '.page' || n)::ltree
FROM generate_series(1, 5000) n;
CREATE INDEX ON pages USING gist (path);

CREATE TABLE stamps (id serial PRIMARY KEY, transaction bigint DEFAULT txid_current(), object oid DEFAULT lo_create(0));
CREATE PROCEDURE waste(count int) LANGUAGE plpgsql AS $$
BEGIN
    FOR n IN 1..count LOOP
        PERFORM txid_current(), pg_nextoid('pg_class', 'oid', 'pg_class_oid_index');
        ROLLBACK;
    END LOOP;
END $$;
