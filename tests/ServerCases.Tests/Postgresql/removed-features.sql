-- What PostgreSQL 12 has, and 15 rejects or changes.
CREATE TABLE names (name text NOT NULL);
CREATE UNIQUE INDEX names_key ON names (name COLLATE "C");
ALTER TABLE names ADD PRIMARY KEY USING INDEX names_key;
CREATE OPERATOR !!! (LEFTARG = int, FUNCTION = int4abs);
CREATE AGGREGATE collect (anyelement) (SFUNC = array_append, STYPE = anyarray);
CREATE SEQUENCE numbers;
CREATE TABLE positions (id int PRIMARY KEY, saved numbers);
CREATE TABLE spans (id int PRIMARY KEY, span interval);
CREATE INDEX spans_text ON spans ((span::text));
CREATE TABLE documents (id int PRIMARY KEY, words tsvector, flag "char");
INSERT INTO documents VALUES (1, array_to_tsvector('{"",a}'), (-61)::"char");
CREATE TABLE shapes (id int PRIMARY KEY, area box CONSTRAINT inside CHECK (area @ box '(0,0),(9,9)'));
CREATE VIEW backups AS SELECT pg_is_in_backup();
CREATE VIEW last_oids AS SELECT datlastsysoid FROM pg_database;
CREATE FUNCTION untyped(opaque) RETURNS cstring LANGUAGE internal AS 'textout';

-- These only resemble the above.
CREATE VIEW harmless AS
SELECT datname, array_append('{1}'::int[], 2), '{1}'::int[] || 2 AS longer, datname SIMILAR TO 'a' AS is_a,
    extract(year FROM now()) FROM pg_database;
CREATE TABLE harmless_values AS SELECT 'a'::tsvector, 'a'::"char";
ALTER TABLE harmless_values ADD id serial PRIMARY KEY;
