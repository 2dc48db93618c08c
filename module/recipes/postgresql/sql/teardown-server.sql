-- The sessions of a killed hook may still hold locks, or be creating a slot.
SELECT pg_terminate_backend(pid, 10000) FROM pg_stat_activity
WHERE application_name IN ('vmproxy_cutover precopy', 'vmproxy_cutover final') AND pid <> pg_backend_pid();

DO $$
BEGIN
    LOOP
        PERFORM pg_terminate_backend(active_pid) FROM pg_replication_slots WHERE slot_name ~ '^vmproxy_cutover_';
        EXIT WHEN NOT FOUND;
        BEGIN
            PERFORM pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE slot_name ~ '^vmproxy_cutover_';
        EXCEPTION WHEN object_in_use OR undefined_object THEN
            PERFORM pg_sleep(0.01);
        END;
    END LOOP;
END $$;
