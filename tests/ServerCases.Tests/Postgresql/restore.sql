-- What pg_restore does: tables, rows, and then keys. Without its key, readings cannot be replicated. Renames follow.
CREATE SCHEMA site;
SET search_path = site;
CREATE TABLE sensors (id int NOT NULL, name text CONSTRAINT named CHECK (name <> ''));
CREATE TABLE readings (
    id bigint GENERATED ALWAYS AS IDENTITY, sensor int, t float8, price numeric, body json, taken timestamp, span interval,
    raw bytea, fee money DEFAULT 1.5, "it's" text[], twice float8 GENERATED ALWAYS AS (t * 2) STORED);
INSERT INTO sensors VALUES (1, 'roof');
INSERT INTO readings (sensor, t, price, body, taken, span, raw, "it's")
SELECT 1, n / 7.0, 1.50, '{"a": "\\ ''"}', '2020-02-03', '-1 day +2 hours', '\x005c', ARRAY[NULL, '),(', md5(n::text)]
FROM generate_series(1, 9000) n;
INSERT INTO readings DEFAULT VALUES;

SET datestyle = 'SQL, DMY';
SET intervalstyle = sql_standard;
SET extra_float_digits = -3;
ALTER TABLE ONLY sensors ADD CONSTRAINT sensors_pkey PRIMARY KEY (id);
ALTER TABLE ONLY readings ADD CONSTRAINT readings_pkey PRIMARY KEY (id);
CREATE INDEX by_sensor ON readings (sensor);
COMMENT ON INDEX by_sensor IS 'For the key';
CREATE UNIQUE INDEX once ON sensors (name);
ALTER TABLE ONLY readings ADD CONSTRAINT of_sensor FOREIGN KEY (sensor) REFERENCES sensors;

ALTER INDEX by_sensor RENAME TO "By sensor";
ALTER INDEX sensors_pkey RENAME TO sensors_key;
ALTER TABLE readings RENAME CONSTRAINT readings_pkey TO readings_key;
ALTER TABLE readings RENAME CONSTRAINT of_sensor TO "Of sensor";
ALTER TABLE sensors RENAME CONSTRAINT named TO has_name;
ALTER TABLE sensors ADD CONSTRAINT one_name UNIQUE USING INDEX once;
DELETE FROM readings WHERE id = 5;
INSERT INTO readings (id) OVERRIDING SYSTEM VALUE VALUES (0);
