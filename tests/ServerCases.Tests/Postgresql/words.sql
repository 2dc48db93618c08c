-- Objects that depend on the database's sort order. Only the first index names its collation in the catalog.
CREATE TABLE words (word text PRIMARY KEY, document jsonb UNIQUE, id int, uses int DEFAULT 0);
INSERT INTO words SELECT word, to_jsonb(word), n FROM generate_series(1, 500) n, concat(chr(97 + n % 26), md5(n::text)) word;
CREATE INDEX ON words (id, (word < 'm'));

CREATE FUNCTION found_words() RETURNS text LANGUAGE sql SET enable_seqscan = off SET enable_bitmapscan = off AS $$
    SELECT concat_ws(' ',
        sum((SELECT count(*) FROM words WHERE word = w.word)),
        sum((SELECT count(*) FROM words WHERE document = w.document)),
        sum((SELECT count(*) FROM words WHERE id = w.id AND (word < 'm') = (w.word < 'm'))))
    FROM words w
$$;

CREATE TABLE pairs (word text, id serial PRIMARY KEY);
CREATE UNIQUE INDEX one_early ON pairs ((1)) WHERE word < 'm';

CREATE TABLE shelves (word text) PARTITION BY RANGE (word);
CREATE TABLE early_shelf PARTITION OF shelves FOR VALUES FROM (MINVALUE) TO ('m');
CREATE TABLE late_shelf PARTITION OF shelves FOR VALUES FROM ('m') TO (MAXVALUE);
