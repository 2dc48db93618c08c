-- PostgreSQL 15 stems this word to 'ad', and 18 to 'add'.
CREATE TABLE articles (
    id int PRIMARY KEY, body text, words tsvector GENERATED ALWAYS AS (to_tsvector('english', body)) STORED, kept tsvector);
INSERT INTO articles VALUES (1, 'added');
CREATE INDEX ON articles USING gin (to_tsvector('english', body));
