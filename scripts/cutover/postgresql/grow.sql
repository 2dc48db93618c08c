-- Grows the sample data to :megabytes, in rows of 256 bytes.
INSERT INTO samples
SELECT id, repeat(md5(id::text), 8) FROM generate_series((SELECT count(*) + 1 FROM samples), :megabytes * 4096) id;
