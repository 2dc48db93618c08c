-- Since 18.2, the index hashes labels that are not in ASCII differently.
CREATE EXTENSION ltree;
CREATE TABLE pages (id int PRIMARY KEY, path ltree);
INSERT INTO pages SELECT n, (CASE n % 20 WHEN 0 THEN chr(220) || 'bersicht' ELSE 'top' || n % 97 END || '.page' || n)::ltree
FROM generate_series(1, 5000) n;
CREATE INDEX ON pages USING gist (path);
