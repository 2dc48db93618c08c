-- A switch skips the cached values. SHOW CREATE TABLE of a sequence has crashed 10.11.19.
SELECT id, n < next_not_cached_value FROM tickets, cached ORDER BY n;
SELECT * FROM numbers;
SHOW CREATE SEQUENCE cached;
SHOW CREATE TABLE tickets;
