CREATE TABLE keyless AS SELECT '{}'::jsonb AS body, -1 AS n;
ALTER TABLE keyless ADD CONSTRAINT violated CHECK (n > 0) NOT VALID;
