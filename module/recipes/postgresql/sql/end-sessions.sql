-- Ends the client sessions that began before this statement, and the workers of replaced databases. Waits for their exit.
DO $$
BEGIN
    LOOP
        PERFORM pg_terminate_backend(pid) FROM pg_stat_get_activity(NULL)
        WHERE application_name !~ '^vmproxy_cutover ' AND backend_start < now() AND (
            -- Without its session, Patroni would fail a balancer's health check.
            (backend_type = 'client backend' AND (application_name !~ '^Patroni( heartbeat| restapi)?$' OR usesysid <> 10))
            OR datid IN (SELECT oid FROM pg_database WHERE datname ~ '^vmproxy_cutover_old_'));
        EXIT WHEN NOT FOUND;
        PERFORM pg_sleep(0.001), pg_stat_clear_snapshot();
    END LOOP;
END $$;
