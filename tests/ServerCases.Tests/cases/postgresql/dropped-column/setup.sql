CREATE TABLE events (n int, obsolete text, body text);
INSERT INTO events SELECT n, 'old', 'first' FROM generate_series(1, 100) n;
ALTER TABLE events DROP obsolete;
