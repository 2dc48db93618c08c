-- Fails unless DDL is rejected with the recipe's message, and everything else works.
\set ON_ERROR_STOP off
CREATE TABLE blocked ();
\set created :LAST_ERROR_MESSAGE
DROP TABLE articles CASCADE;
\set dropped :LAST_ERROR_MESSAGE
CREATE INDEX CONCURRENTLY blocked ON articles (body);
\set ON_ERROR_STOP on
SELECT 1 / (ARRAY[:'created', :'dropped', :'LAST_ERROR_MESSAGE'] = array_agg(tag || message))::int
FROM unnest('{CREATE TABLE,DROP TABLE,CREATE INDEX}'::text[]) tag,
    text(' is blocked while VersionManager copies database postgres') message;

REFRESH MATERIALIZED VIEW counted;
REFRESH MATERIALIZED VIEW CONCURRENTLY counted;
CREATE TEMPORARY TABLE scratch (id serial PRIMARY KEY);
DROP TABLE scratch;
