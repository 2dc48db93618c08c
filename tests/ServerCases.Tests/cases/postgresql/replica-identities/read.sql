-- They may differ only while reverse replication lasts.
SELECT relname, relreplident::text = left(relname, 1) OR EXISTS (TABLE pg_replication_slots) FROM pg_class
WHERE relnamespace = current_schema::regnamespace AND relkind = 'r' ORDER BY 1;
