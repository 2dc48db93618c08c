-- A hash of what the check reads outside the databases. RollbackPreview.cs repeats the check when it changes.
SELECT concat(sum(hashtextextended(entry COLLATE "C", 0))) FROM (
    SELECT (name, setting, pending_restart)::text FROM pg_settings
    UNION ALL SELECT s::text FROM pg_file_settings s
    UNION ALL SELECT r::text FROM pg_hba_file_rules r
    UNION ALL SELECT r::text FROM pg_authid r
    UNION ALL SELECT m::text FROM pg_auth_members m
    UNION ALL SELECT s::text FROM pg_db_role_setting s
    UNION ALL SELECT gid FROM pg_prepared_xacts
    UNION ALL SELECT subname::text FROM pg_subscription
    UNION ALL SELECT (slot_name, plugin, active)::text FROM pg_replication_slots WHERE NOT temporary
    UNION ALL SELECT (application_name, client_addr, sync_state)::text FROM pg_stat_replication
) inputs (entry)
