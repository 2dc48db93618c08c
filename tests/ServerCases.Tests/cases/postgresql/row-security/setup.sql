CREATE ROLE shop;
CREATE ROLE auditor;
CREATE EXTENSION hstore;
CREATE TYPE mood AS ENUM ('sad', 'glad');
CREATE TABLE orders (
    id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY, price float8, doubled float8 GENERATED ALWAYS AS (price * 2) STORED,
    tags hstore DEFAULT 'a=>1', mood mood DEFAULT 'glad', placed timestamptz DEFAULT '2020-02-03 04:05:06.7+08', body text);
CREATE TABLE audit (order_id bigint REFERENCES orders);
CREATE FUNCTION audit() RETURNS trigger LANGUAGE plpgsql
AS 'BEGIN INSERT INTO row_security.audit VALUES (new.id); RETURN new; END';
CREATE TRIGGER audit AFTER INSERT ON orders FOR EACH ROW EXECUTE FUNCTION audit();
INSERT INTO orders (price, body) SELECT 1 / 3.0, string_agg(md5(n::text), '') FROM generate_series(1, 1000) n;
ALTER TABLE orders OWNER TO shop, ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY;
GRANT USAGE ON SCHEMA row_security TO shop;
CREATE POLICY cheap ON orders USING (price < 1);
GRANT SELECT (price) ON orders TO auditor;
ALTER TABLE orders ALTER price SET (n_distinct = -1);
GRANT ALL ON audit TO auditor;
