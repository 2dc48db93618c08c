SELECT tableoid::regclass, id FROM events ORDER BY id;
SELECT relname, relpersistence FROM pg_class
WHERE relnamespace = current_schema::regnamespace AND relkind IN ('r', 'S') ORDER BY 1;
