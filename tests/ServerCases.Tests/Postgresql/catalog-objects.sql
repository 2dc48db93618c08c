-- An object of each kind, for catalog-plantings.txt. Many have expressions that a restore or another version prints differently.
SET client_min_messages = error;
CREATE ROLE app LOGIN PASSWORD 'secret';
CREATE ROLE keeper SUPERUSER;
SELECT format('CREATE ROLE r%s PASSWORD %L', n, 'md5' || md5('')) FROM generate_series(1, 6) n \gexec
GRANT CREATE ON DATABASE postgres TO app;
REVOKE TEMPORARY ON DATABASE postgres FROM PUBLIC;
GRANT CREATE ON SCHEMA public TO app;
CREATE SCHEMA private AUTHORIZATION app;
CREATE SCHEMA spare;
SELECT format('CREATE TABLE t%s (id int PRIMARY KEY, name varchar(20))', n) FROM generate_series(1, 12) n \gexec
-- It needs a restart only before 18.
ALTER SYSTEM SET autovacuum_max_workers = 3;

-- pg_dump and pg_upgrade lose these.
SET ROLE app;
CREATE EXTENSION pg_trgm;
SET ROLE keeper;
CREATE EXTENSION tablefunc;
RESET ROLE;
ALTER FUNCTION normal_rand COST 7;
COMMENT ON FUNCTION normal_rand IS 'noise';
REVOKE SELECT ON information_schema.routines FROM PUBLIC;
ALTER TABLESPACE pg_default SET (seq_page_cost = 2);
CREATE TABLE unchecked (id int PRIMARY KEY REFERENCES t12);
ALTER TABLE unchecked DISABLE TRIGGER ALL;
GRANT EXECUTE ON FUNCTION pg_reload_conf TO app;

CREATE TYPE mood AS ENUM ('sad', 'glad');
CREATE TYPE pair AS (a int, b json);
CREATE TYPE span AS RANGE (subtype = float8);
CREATE DOMAIN code AS varchar(5) DEFAULT 'a' CONSTRAINT known CHECK (VALUE IN ('a', 'b'));
CREATE TABLE private.orders (
    id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY, dropped int, json json, amount int DEFAULT 1,
    state varchar(9) CONSTRAINT valid CHECK (state IN ('new', 'paid')),
    is_open boolean GENERATED ALWAYS AS (state IN ('new', 'held')) STORED,
    parent int CONSTRAINT child REFERENCES private.orders, CHECK (amount BETWEEN 0 AND 9 AND id > 0));
ALTER TABLE private.orders DROP dropped, OWNER TO app;
GRANT ALL ON private.orders TO r1;
CREATE INDEX pending ON private.orders (lower(state)) WHERE state IN ('new', 'held');
CREATE POLICY own ON private.orders TO app USING (state IN ('new', 'paid') AND id IN (SELECT id FROM t11));
CREATE VIEW open_orders AS SELECT id, json, extract(year FROM now()) FROM private.orders WHERE state IN ('new', 'held');
CREATE VIEW labels AS SELECT 1 AS n, 'a' AS label UNION SELECT 2, 'b';
CREATE MATERIALIZED VIEW totals AS SELECT sum(amount) FROM private.orders;
CREATE RULE keep AS ON DELETE TO private.orders WHERE old.state IN ('paid', 'held') DO ALSO DELETE FROM t11 WHERE id = old.id;
CREATE FUNCTION stamp() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END';
CREATE TRIGGER stamp BEFORE UPDATE OF state ON private.orders FOR EACH ROW WHEN (new.state IN ('a', old.state, 'b'))
EXECUTE FUNCTION stamp('x');
CREATE STATISTICS related ON state, amount FROM private.orders;
CREATE SEQUENCE numbers;
CREATE SEQUENCE tickets;
CREATE TABLE events (id int PRIMARY KEY REFERENCES t12, other int) PARTITION BY RANGE (id);
CREATE TABLE events_1 PARTITION OF events FOR VALUES FROM (0) TO (10);
CREATE TRIGGER stamp AFTER INSERT ON events FOR EACH ROW EXECUTE FUNCTION stamp();
CREATE TABLE hashed (a int, b int) PARTITION BY HASH (a);
CREATE TABLE keyless (n int);
CREATE FUNCTION price(json, rounds boolean DEFAULT 'a'::varchar IN ('a', 'b')) RETURNS int LANGUAGE sql AS 'SELECT 1';
SELECT $$CREATE FUNCTION counted(least_id int) RETURNS bigint
    RETURN (SELECT count(id) FROM private.orders WHERE id > least_id AND state IN ('a', 'b'))$$
WHERE :SERVER_VERSION_NUM >= 140000 \gexec
CREATE PROCEDURE pay(amount int, INOUT receipt text) LANGUAGE sql AS 'SELECT receipt';
CREATE AGGREGATE total(int) (sfunc = int4pl, stype = int, initcond = 0);
CREATE OPERATOR === (function = int4eq, leftarg = int, rightarg = int);
CREATE OPERATOR CLASS same FOR TYPE int USING hash AS OPERATOR 1 ===, FUNCTION 1 hashint4(int);
CREATE CAST (mood AS json) WITH INOUT;
CREATE COLLATION bytes (locale = 'C');
SELECT $$CREATE COLLATION phonebook (provider = icu, locale = 'de@collation=phonebook')$$
FROM pg_collation WHERE collprovider = 'i' LIMIT 1 \gexec
-- pg_upgrade refuses the conversions of older versions.
SELECT $$CREATE CONVERSION latin FOR 'LATIN1' TO 'UTF8' FROM iso8859_1_to_utf8$$ WHERE :SERVER_VERSION_NUM >= 140000 \gexec
CREATE ACCESS METHOD pile TYPE TABLE HANDLER heap_tableam_handler;
CREATE FUNCTION interpret() RETURNS language_handler LANGUAGE c AS '$libdir/plpgsql', 'plpgsql_call_handler';
CREATE TRUSTED LANGUAGE script HANDLER interpret;
CREATE TRANSFORM FOR mood LANGUAGE script (FROM SQL WITH FUNCTION prsd_lextype(internal));
CREATE TEXT SEARCH PARSER splitter (start = prsd_start, gettoken = prsd_nexttoken, end = prsd_end, lextypes = prsd_lextype);
CREATE TEXT SEARCH TEMPLATE plain (lexize = dsimple_lexize);
CREATE TEXT SEARCH DICTIONARY words (template = simple, stopwords = english);
CREATE TEXT SEARCH CONFIGURATION search (copy = english);
CREATE FOREIGN DATA WRAPPER wrapper OPTIONS (b '1', a '2');
CREATE SERVER remote FOREIGN DATA WRAPPER wrapper OPTIONS (host 'nowhere');
CREATE USER MAPPING FOR app SERVER remote OPTIONS (password 'secret');
CREATE FOREIGN TABLE far (id int OPTIONS (name 'x')) SERVER remote OPTIONS (name 'y');
ALTER DEFAULT PRIVILEGES FOR ROLE app GRANT ALL ON TABLES TO r1;
CREATE FUNCTION audit() RETURNS event_trigger LANGUAGE plpgsql AS 'BEGIN END';
CREATE EVENT TRIGGER audit ON sql_drop EXECUTE FUNCTION audit();
CREATE PUBLICATION feed FOR TABLE t10;
SELECT lo_from_bytea(4711, 'x');
COMMENT ON LARGE OBJECT 4711 IS 'picture';

\connect template1
CREATE TABLE presets AS SELECT 1 AS n;
