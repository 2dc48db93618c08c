-- The sessions of a killed hook may still hold locks, or be creating a slot.
DO $$
BEGIN
    FOR attempt IN 1..1000 LOOP
        PERFORM pg_terminate_backend(pid) FROM pg_stat_activity
        WHERE application_name ~ '^vmproxy_cutover (precopy|final|verifier|follow rebuild)' AND pid <> pg_backend_pid();
        EXIT WHEN NOT FOUND;
        PERFORM pg_sleep(0.01), pg_stat_clear_snapshot();
    END LOOP;
END $$;

-- The follower's slot retains nothing, and must outlast its subscriptions.
DO $$
BEGIN
    LOOP
        PERFORM pg_terminate_backend(active_pid) FROM pg_replication_slots WHERE slot_name ~ '^vmproxy_cutover_(?!follower)';
        EXIT WHEN NOT FOUND;
        BEGIN
            PERFORM pg_drop_replication_slot(slot_name) FROM pg_replication_slots
            WHERE slot_name ~ '^vmproxy_cutover_(?!follower)';
        EXCEPTION WHEN object_in_use OR undefined_object THEN
            PERFORM pg_sleep(0.01);
        END;
    END LOOP;
END $$;
