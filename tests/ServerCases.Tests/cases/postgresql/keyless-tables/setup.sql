CREATE TABLE twins AS SELECT 1 AS n FROM generate_series(1, 9);
ALTER TABLE twins REPLICA IDENTITY NOTHING;
CREATE TABLE documents AS SELECT 1 AS n, '{"a":  1}'::json AS body;
CREATE TABLE computed (n int, m int GENERATED ALWAYS AS (n + 1) STORED);
INSERT INTO computed VALUES (1);
CREATE TABLE emptied (n float8);
CREATE TABLE no_columns ();
