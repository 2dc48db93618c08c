CREATE TABLE articles AS SELECT 1 AS id;
CREATE FUNCTION count_articles() RETURNS bigint LANGUAGE sql AS 'SELECT count(*) FROM articles';
CREATE VIEW article_count AS SELECT count_articles();
CREATE MATERIALIZED VIEW counted AS SELECT count(*) FROM article_count;
CREATE UNIQUE INDEX ON counted (count);
