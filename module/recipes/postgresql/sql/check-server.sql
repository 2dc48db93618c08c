-- Prints "problem|TEXT", "warning|TEXT" and "note|TEXT" lines about the source server.
\getenv target TARGET_FACTS
SELECT t ->> 'major' AS major, t ->> 'bootstrap_user' AS bootstrap_user,
    t -> 'settings' AS settings, t ->> 'scram_only' AS scram_only
FROM CAST(:'target' AS jsonb) t \gset target_
SELECT count(*) FILTER (WHERE NOT datistemplate) AS streams, count(*) AS databases, sum(pg_database_size(oid)) AS bytes
FROM pg_database WHERE datname !~ '^(template0$|vmproxy_cutover_)' \gset

SELECT 'note', format('%s %s databases (%s) from PostgreSQL %s to %s%s',
    CASE :'method' WHEN 'followed' THEN 'Completes the reverse replication of' WHEN 'finished' THEN 'Completes the copy of'
        ELSE 'Copies' END, :databases,
    pg_size_pretty(:bytes::numeric), current_setting('server_version_num')::int / 10000, :target_major,
    CASE :'method' WHEN 'physical' THEN ' with pg_basebackup and pg_upgrade' END);

-- A restore writes the data to the WAL too, which the target recycles at max_wal_size.
SELECT CASE :'method'
    WHEN 'followed' THEN 0
    WHEN 'finished' THEN 0
    WHEN 'physical' THEN :bytes * 1.1
    ELSE :bytes::numeric + least(:bytes, (:'target_settings'::jsonb ->> 'max_wal_size')::numeric * 1024 * 1024)
END AS needed \gset

SELECT 'problem', message FROM (VALUES
    (current_setting('wal_level') <> 'logical', 'set wal_level = logical on the source, and restart it'),
    (:streams = 0, 'the source has only template databases'),
    (pg_get_userbyid(10) <> :'target_bootstrap_user',
        format('the target must be initialized with the superuser %I (POSTGRES_USER)', pg_get_userbyid(10))),
    (:needed::numeric > :free_bytes,
        format('the copy needs %s, but only %s are free', pg_size_pretty(:needed::numeric),
            pg_size_pretty(:free_bytes::numeric)))
) checks (failed, message) WHERE failed;

-- Reverse replication, and a rollback that copies everything, decode on the target.
SELECT 'problem', format('add pgoutput to output_plugin_libraries on the %s', side) FROM (VALUES
    ('source', current_setting('output_plugin_libraries', true)),
    ('target', :'target_settings'::jsonb ->> 'output_plugin_libraries')
) servers (side, allowed) WHERE allowed !~ '\mpgoutput\M';

SELECT 'problem', format('set %s to at least %s on the source', name, :streams)
FROM unnest('{max_replication_slots,max_wal_senders}'::text[]) name WHERE current_setting(name)::int < :streams;

SELECT 'problem', format('set %s to at least %s on the target', name, needed) FROM (VALUES
    ('max_logical_replication_workers', :streams),
    ('max_worker_processes', :streams + 1),
    (CASE WHEN :target_major < 18 THEN 'max_replication_slots' ELSE 'max_active_replication_origins' END, :streams)
) limits (name, needed) WHERE (:'target_settings'::jsonb ->> name)::int < needed;

-- The same limits, with the roles exchanged.
\getenv direction VM_DIRECTION
SELECT 'warning', format('Going back will be refused until %s is %s on the %s version.', name, needed, version) FROM (
    SELECT 'wal_level', 'logical', 'newer' WHERE :'target_settings'::jsonb ->> 'wal_level' <> 'logical'
    UNION ALL
    SELECT name, 'at least ' || :streams, 'newer' FROM unnest('{max_replication_slots,max_wal_senders}'::text[]) name
    WHERE (:'target_settings'::jsonb ->> name)::int < :streams
    UNION ALL
    SELECT name, 'at least ' || needed, 'older' FROM (VALUES
        ('max_logical_replication_workers', :streams), ('max_worker_processes', :streams + 1),
        ('max_active_replication_origins', :streams)
    ) limits (name, needed) WHERE current_setting(name, true)::int < needed
) limits (name, needed, version) WHERE :'direction' = 'forward';

SELECT 'problem', format('database %s %s', to_json(datname), message)
FROM pg_database d, jsonb_extract_path_text(to_jsonb(d), 'datlocprovider') provider, LATERAL (VALUES
    (NOT datallowconn OR datconnlimit = -2, 'does not allow connections'),
    (datname ~ '[\r\n]', 'has a line break in its name'),
    (datname = 'vmproxy_cutover', 'exists, so the source holds an unfinished copy'),
    (datname ~ '^vmproxy_cutover.', 'has a name that the recipe uses'),
    (provider = 'b' AND :target_major < 17, 'uses the builtin locale provider, which the target lacks'),
    (provider = 'i' AND :target_major < 15, 'uses the ICU locale provider, which the target lacks')
) checks (failed, message) WHERE failed AND datname !~ '^(template0$|vmproxy_cutover_(new|old|trial)_\d+$)';

SELECT 'problem', format('tablespace %I is not supported (move its contents and drop it)', spcname)
FROM pg_tablespace WHERE spcname !~ '^pg_';

SELECT 'problem', format('prepared transaction %L is open (commit it or roll it back)', gid) FROM pg_prepared_xacts;

SELECT DISTINCT 'warning', 'The copy ends the reverse replication to the version before the source. A rollback to it then copies '
    'everything.'
FROM pg_replication_slots WHERE slot_name ~ '^vmproxy_cutover_.*_back_' AND :'direction' = 'forward';

SELECT 'problem', format('subscription %I would lose its position (drop it)', subname)
FROM pg_subscription WHERE subname <> 'vmproxy_cutover';

SELECT 'problem', format('the membership of %s in %s has INHERIT or SET options, which the target lacks',
    member::regrole, roleid::regrole)
FROM pg_auth_members m JOIN pg_roles r ON r.oid = member, to_jsonb(m) options
WHERE :target_major < 16 AND NOT admin_option
    AND ((options ->> 'inherit_option')::bool <> rolinherit OR NOT (options ->> 'set_option')::bool);

SELECT 'warning', format('Since PostgreSQL 16, CREATEROLE no longer lets %s alter, drop or grant existing roles. Grant those '
    'WITH ADMIN OPTION before the switch.', translate(string_agg(quote_ident(rolname), ', '), E'\r\n', '  '))
FROM pg_roles WHERE rolcreaterole AND NOT rolsuper AND :SERVER_VERSION_NUM < 160000 AND :target_major >= 16 HAVING count(*) > 0;

SELECT 'problem', format('role %I has no SCRAM password and would be locked out (set one, or give the target a pg_hba.conf)',
    rolname)
FROM pg_authid
WHERE :target_scram_only AND rolcanlogin AND coalesce(rolpassword, '') !~ '^SCRAM' AND EXISTS (
    SELECT FROM pg_hba_file_rules
    WHERE type ~ 'host' AND address !~ '^(127\.|::1$|169\.254\.77\.)' AND user_name && ARRAY['all', rolname::text]
        AND auth_method NOT IN ('scram-sha-256', 'reject') AND (auth_method <> 'md5' OR rolpassword IS NOT NULL));

-- Server-wide text settings hold paths, commands and libraries, which may be wrong for another server.
SELECT kind, format(message, f.name)
FROM pg_file_settings f LEFT JOIN pg_settings s ON lower(s.name) = lower(f.name),
    jsonb_extract_path_text(:'target_settings', lower(f.name)) on_target,
    LATERAL (VALUES
        (on_target IS NULL, 'problem', 'the target has no setting %s (run ALTER SYSTEM RESET)'),
        (vartype = 'string' AND context IN ('postmaster', 'sighup') AND s.name !~ :'portable' AND on_target <> f.setting,
            'problem', 'setting %s is not copied (put it in the target''s postgresql.conf, or run ALTER SYSTEM RESET)'),
        (context = 'postmaster' AND on_target <> s.reset_val, 'note', 'setting %s takes effect when the target restarts')
    ) checks (applies, kind, message)
WHERE applies AND f.sourcefile ~ '/postgresql\.auto\.conf$';

-- These settings take precedence over inactive.conf. Each of its two guards can do without the other.
WITH overrides (name) AS (
    SELECT DISTINCT lower(name) FROM (
        SELECT name, setting FROM pg_file_settings WHERE sourcefile ~ '/postgresql\.auto\.conf$'
        UNION ALL
        SELECT split_part(entry, '=', 1), split_part(entry, '=', 2) FROM pg_db_role_setting, unnest(setconfig) entry
        WHERE setrole IS DISTINCT FROM to_regrole('vmproxy_cutover_apply')
    ) s
    WHERE lower(name) IN ('default_transaction_read_only', 'synchronous_commit', 'synchronous_standby_names')
        AND setting ~* '^(of|f|n|0|local|$)'
)
SELECT CASE WHEN is_open THEN 'problem' ELSE 'warning' END, format(CASE WHEN is_open
        THEN '%s, so the stale version would take writes (reset default_transaction_read_only)'
        ELSE '%s, so the stale version can acknowledge a BEGIN READ WRITE from inside its guest.'
    END, 'ALTER SYSTEM, ROLE or DATABASE has turned off ' || names)
FROM (
    SELECT string_agg(name, ', '), bool_or(name ~ 'read_only') FROM overrides HAVING bool_or(name ~ '^synchronous')
) found (names, is_open);
