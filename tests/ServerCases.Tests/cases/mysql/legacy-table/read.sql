SELECT rate + 0e0, UNIX_TIMESTAMP(since), at FROM places;
SELECT id, UNIX_TIMESTAMP(since) FROM counted ORDER BY id;
