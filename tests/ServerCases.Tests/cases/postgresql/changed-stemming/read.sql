SET enable_seqscan = off;
SELECT id FROM articles WHERE words @@ to_tsquery('english', 'added');
SELECT id FROM articles WHERE to_tsvector('english', body) @@ to_tsquery('english', 'added');
