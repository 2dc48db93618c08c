-- None of this counts as DDL.
VACUUM ANALYZE maintained;
REINDEX TABLE maintained;
SET ROLE visitor;
CREATE TEMPORARY TABLE scratch (id serial PRIMARY KEY);
ALTER TABLE scratch ADD n int DEFAULT 1;
ALTER TABLE scratch DROP n;
DROP TABLE scratch;
