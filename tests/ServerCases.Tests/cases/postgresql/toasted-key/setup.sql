CREATE TABLE visits (url text PRIMARY KEY, hits int, origin regclass);
INSERT INTO visits SELECT string_agg(md5(n::text), ''), 0, 'visits' FROM generate_series(1, 68) n;
