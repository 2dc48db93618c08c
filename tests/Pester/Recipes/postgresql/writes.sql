-- Changes every kind of data in objects.sql. Can be repeated.
SET synchronous_commit = off;
INSERT INTO orders (price) VALUES (random());
UPDATE orders SET price = price + 1;
REFRESH MATERIALIZED VIEW totals;
INSERT INTO events (kind) VALUES (0), (1);
UPDATE events SET kind = 1 - kind;
UPDATE parent SET d = d + 1;
DELETE FROM twins WHERE ctid = (SELECT min(ctid) FROM twins);
UPDATE twins SET n = n + 1;
UPDATE deferred SET id = 3 - id;
UPDATE documents SET n = n + 1;
UPDATE computed SET n = n + 1;
TRUNCATE emptied;
INSERT INTO emptied VALUES (random());
INSERT INTO no_columns DEFAULT VALUES;
INSERT INTO cache (body) VALUES (E'\\.\n:PORT'), (NULL);
DELETE FROM cache WHERE id = (SELECT min(id) FROM cache);
SELECT nextval('countdown'), lo_put(1001, 3, textsend(random()::text));
SELECT lo_unlink(max(oid)) FROM pg_largeobject_metadata WHERE oid < 2000;

-- Neither temporary objects nor maintenance count as DDL.
VACUUM ANALYZE orders;
REINDEX TABLE orders;
SET ROLE shop;
SELECT lo_from_bytea(0, 'new'), lo_create(0);
CREATE TEMPORARY TABLE scratch (id serial PRIMARY KEY);
ALTER TABLE scratch ADD n int DEFAULT 1;
ALTER TABLE scratch DROP n;
DROP TABLE scratch;

SELECT datname AS odd FROM pg_database WHERE datname LIKE 'a=b%' \gset
\setenv PGDATABASE :odd
\connect -reuse-previous=off
SET default_transaction_read_only = off;
INSERT INTO words DEFAULT VALUES;
