-- Definitions that the target accepts, but that would fail in the pause or after the switch.
CREATE SCHEMA surprises;
SET search_path = surprises;
CREATE DOMAIN address AS text;
CREATE TABLE keyless AS SELECT '{}'::jsonb AS body, -1 AS n;
CREATE TABLE keyed AS SELECT -1 AS n, 'nobody'::address;
ALTER TABLE keyless ADD CONSTRAINT violated CHECK (n > 0) NOT VALID, ADD CONSTRAINT harmless CHECK (n < 0) NOT VALID;
ALTER TABLE keyed ADD PRIMARY KEY (n), ADD CONSTRAINT harmless CHECK (n > 0) NOT VALID;
ALTER DOMAIN address ADD CHECK (VALUE ~ '@') NOT VALID;

CREATE TABLE captured (n int PRIMARY KEY, twice int GENERATED ALWAYS AS (n * 2) STORED);
CREATE TABLE harmless (LIKE captured INCLUDING ALL);
ALTER TABLE captured REPLICA IDENTITY FULL;
CREATE PUBLICATION capture FOR TABLE captured, harmless;

CREATE ROLE provisioner CREATEROLE;
