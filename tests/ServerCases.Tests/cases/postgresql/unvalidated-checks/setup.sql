-- The pause copies the first table, whose row passes. A dump adds the other constraints after the rows.
CREATE DOMAIN address AS text;
CREATE TABLE keyless AS SELECT '{}'::jsonb AS body, -1 AS n;
CREATE TABLE keyed AS SELECT -1 AS n, 'nobody'::address;
ALTER TABLE keyless ADD CHECK (n < 0) NOT VALID;
ALTER TABLE keyed ADD PRIMARY KEY (n), ADD CHECK (n > 0) NOT VALID;
ALTER DOMAIN address ADD CHECK (VALUE ~ '@') NOT VALID;
