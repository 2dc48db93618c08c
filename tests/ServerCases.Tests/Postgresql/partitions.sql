-- Partitions, enums, drops and privileges that reverse replication carries. It continues migrations.sql.
RESET ALL;
RESET ROLE;
SET client_min_messages = warning;

CREATE SCHEMA "Old ""logs" AUTHORIZATION shop;
CREATE TYPE mood AS ENUM ('sad', 'ok');
COMMENT ON TYPE mood IS 'How it''s going';
ALTER TYPE mood OWNER TO shop;
CREATE TABLE logs (
    id bigserial, day int NOT NULL CHECK (day >= 0), mood mood DEFAULT 'ok' CHECK (mood <> 'sad'), body jsonb COMPRESSION pglz,
    account int REFERENCES accounts, twice int GENERATED ALWAYS AS (day * 2) STORED, PRIMARY KEY (id, day)
) PARTITION BY RANGE (day);
CREATE INDEX ON logs (account) WHERE mood = 'ok';
BEGIN;
CREATE TABLE logs_1 PARTITION OF logs FOR VALUES FROM (MINVALUE) TO (10) WITH (fillfactor = 80, toast.autovacuum_enabled = off);
CREATE TABLE logs_2 PARTITION OF logs FOR VALUES FROM (10) TO (20) PARTITION BY HASH (id);
CREATE TABLE logs_2a PARTITION OF logs_2 FOR VALUES WITH (MODULUS 2, REMAINDER 0);
CREATE TABLE logs_2b PARTITION OF logs_2 FOR VALUES WITH (MODULUS 2, REMAINDER 1);
CREATE TABLE logs_3 (LIKE logs INCLUDING ALL EXCLUDING INDEXES);
ALTER TABLE logs ATTACH PARTITION logs_3 FOR VALUES FROM (20) TO (30);
CREATE TABLE logs_4 (LIKE logs INCLUDING ALL EXCLUDING INDEXES) PARTITION BY LIST (day);
CREATE TABLE logs_4a PARTITION OF logs_4 DEFAULT;
ALTER TABLE logs ATTACH PARTITION logs_4 FOR VALUES FROM (30) TO (40);
INSERT INTO logs (day, account) SELECT n, 1 FROM generate_series(0, 39) n;
COMMIT;
CREATE TABLE remarks (id bigint, day int, FOREIGN KEY (id, day) REFERENCES logs);
ALTER TABLE logs DETACH PARTITION logs_3 CONCURRENTLY;
-- Not all versions add this check.
ALTER TABLE logs_3 DROP CONSTRAINT IF EXISTS logs_3_day_check;
CREATE TABLE logs_rest PARTITION OF logs DEFAULT;

ALTER TYPE mood ADD VALUE 'it''s great';
ALTER TYPE mood ADD VALUE 'awful' BEFORE 'sad';
ALTER TYPE mood ADD VALUE 'meh' AFTER 'sad';
ALTER TYPE mood ADD VALUE IF NOT EXISTS 'meh';
BEGIN;
ALTER TYPE mood RENAME VALUE 'ok' TO 'fine';
INSERT INTO logs (day, mood) VALUES (5, 'fine'), (50, 'meh');
COMMIT;
ALTER TYPE mood RENAME TO temper;

-- Migrations of a table that has partitions
ALTER TABLE logs ADD source text NOT NULL DEFAULT 'web', ADD CONSTRAINT known CHECK (source <> ''), ADD UNIQUE (day, id);
ALTER TABLE logs ALTER source DROP NOT NULL, ALTER source DROP DEFAULT, ADD list int REFERENCES lists;
CREATE INDEX by_source ON logs (source);
DROP INDEX by_source;
CREATE INDEX by_source ON logs (source, day);
ALTER TABLE logs DROP CONSTRAINT known;
ALTER TABLE logs_rest REPLICA IDENTITY FULL;
UPDATE logs SET day = day + 9;

-- Retention
ALTER TABLE logs DETACH PARTITION logs_1;
ALTER TABLE logs_1 SET SCHEMA "Old ""logs";
ALTER TABLE "Old ""logs".logs_1 RENAME TO first;
UPDATE "Old ""logs".first SET source = 'archive';
DROP TABLE remarks, logs_4;
ALTER TABLE history DROP CONSTRAINT history_pk;
UPDATE history SET rank = 4;

ALTER TABLE lists OWNER TO shop;
GRANT USAGE ON SCHEMA "Old ""logs" TO readers;
REVOKE USAGE ON TYPE temper FROM PUBLIC;
REVOKE UPDATE (body) ON comments FROM readers;
ALTER DEFAULT PRIVILEGES IN SCHEMA public GRANT SELECT ON TABLES TO readers;
ALTER DEFAULT PRIVILEGES FOR ROLE shop GRANT USAGE ON SEQUENCES TO readers;
ALTER DEFAULT PRIVILEGES FOR ROLE shop REVOKE USAGE ON SEQUENCES FROM readers;
CREATE TABLE logs_5 PARTITION OF logs FOR VALUES FROM (100) TO (110);
