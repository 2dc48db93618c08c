-- Prints TargetFacts as JSON.
SELECT json_build_object(
    'major', current_setting('server_version_num')::int / 10000,
    'bootstrap_user', quote_ident(pg_get_userbyid(10)),
    'scram_only', (SELECT bool_and(auth_method IN ('scram-sha-256', 'reject')) IS TRUE
        FROM pg_hba_file_rules WHERE type ~ 'host'),
    'role_creators', ARRAY(SELECT rolname FROM pg_roles
        WHERE rolcreaterole AND shobj_description(oid, 'pg_authid') IS DISTINCT FROM 'vmproxy_cutover placeholder'),
    'extensions', (SELECT json_agg(name) FROM pg_available_extensions),
    'settings', (SELECT json_object_agg(lower(name), coalesce(reset_val, '')) FROM pg_settings));
