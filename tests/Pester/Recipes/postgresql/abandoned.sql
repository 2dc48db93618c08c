-- Leaves a transaction running on the server, with a lock that the final copy needs.
\! "$POSTGRES_BIN/psql" -Xc "INSERT INTO registers VALUES ('abandoned', 1); LOCK cache; SELECT pg_sleep(600)" >/dev/null 2>&1 &
DO $$
BEGIN
    WHILE NOT EXISTS (SELECT FROM pg_locks WHERE relation = 'cache'::regclass AND mode = 'AccessExclusiveLock') LOOP
        PERFORM pg_sleep(0.01);
    END LOOP;
END $$;
