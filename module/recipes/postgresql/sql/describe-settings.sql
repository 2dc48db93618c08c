-- Prints ServerSettings as JSON: the settings and access rules, as clients get them while the version is active.
SET default_transaction_read_only = off;
SET synchronous_commit = local;

-- SHOW quotes the name of a text search configuration according to quote_all_identifiers.
CREATE FUNCTION pg_temp.unquoted(name text, value text) RETURNS text LANGUAGE sql AS $$
    SELECT CASE WHEN name = 'default_text_search_config' THEN replace(value, '"', '') ELSE value END
$$;

-- Spells a value from a file as SHOW would.
CREATE FUNCTION pg_temp.canonical(s pg_settings, value text) RETURNS text LANGUAGE plpgsql STRICT AS $$
BEGIN
    IF s.vartype = 'bool' OR (s.vartype = 'enum' AND lower(value) IN ('true', 'false', 'yes', 'no', '1', '0')) THEN
        value := CASE WHEN value::bool THEN 'on' ELSE 'off' END;
    ELSIF s.vartype = 'enum' THEN
        value := coalesce((SELECT v FROM unnest(s.enumvals) v WHERE lower(v) = lower(value)), value);
    END IF;
    -- SHOW prints the TCP settings of the session's own socket.
    IF s.context IN ('user', 'superuser') AND s.name !~ '^tcp_' THEN
        value := pg_temp.unquoted(s.name, set_config(s.name, value, true));
        RAISE 'undo';
    END IF;
    RETURN value;
EXCEPTION WHEN OTHERS THEN
    RETURN value;
END $$;

SELECT EXISTS (SELECT FROM pg_file_settings WHERE sourcefile = '/tmp/postgresql/postgresql.conf') AS has_recipe \gset

-- "system" is ALTER SYSTEM, and "release" is what the release states. The recipe's own listen_addresses comes before that.
CREATE TEMPORARY TABLE entries AS
SELECT lower(name) AS name, setting, seqno, CASE
    WHEN sourcefile ~ '/postgresql[.]auto[.]conf$' THEN 'system'
    WHEN :'has_recipe' AND starts_with(sourcefile, current_setting('data_directory') || '/') THEN 'initdb'
    WHEN name = 'listen_addresses' AND sourcefile = '/tmp/postgresql/postgresql.conf'
        AND seqno = min(seqno) OVER (PARTITION BY name, sourcefile) THEN 'recipe'
    ELSE 'release'
END AS origin
FROM pg_file_settings WHERE name IS NOT NULL AND setting IS NOT NULL
    AND sourcefile !~ '/(inactive|versionmanager-limits)[.]conf$';

CREATE TEMPORARY TABLE running AS SELECT s, name, pg_temp.unquoted(name, current_setting(name)) AS value FROM pg_settings s;

WITH files AS (
    SELECT name, (array_agg(setting ORDER BY seqno DESC))[1] AS last, (array_agg(origin ORDER BY seqno DESC))[1] AS origin,
        (array_agg(setting ORDER BY seqno DESC) FILTER (WHERE origin <> 'system'))[1] AS base,
        bool_or(origin = 'release') AS stated
    FROM pg_temp.entries GROUP BY name
), settings AS (
    SELECT coalesce(r.name, f.name) AS name, (s).context, (s).vartype,
        CASE WHEN is_hidden THEN later ELSE value END AS now, later,
        CASE WHEN origin = 'system' AND NOT is_fixed THEN coalesce(pg_temp.canonical(s, coalesce(base, (s).boot_val)), base)
            ELSE later END AS without_system,
        origin IS NOT DISTINCT FROM 'system' AS is_system, stated IS TRUE OR is_fixed AS is_stated,
        origin IS NULL AND NOT is_fixed AS is_default
    FROM pg_temp.running r FULL JOIN files f ON f.name = lower(r.name), LATERAL (
        SELECT (s).source IS NOT DISTINCT FROM 'command line' AS is_fixed,
            r.name IS NULL OR (s).source IN ('client', 'session', 'global', 'database', 'user', 'database user')
                OR (s).sourcefile ~ '/inactive[.]conf$' OR value = '(disabled)' OR r.name ~ '^tcp_' AS is_hidden
    ) flags, LATERAL (
        SELECT CASE
            WHEN r.name IS NULL THEN last
            WHEN is_fixed THEN value
            WHEN last IS NOT NULL THEN pg_temp.canonical(s, last)
            WHEN is_hidden OR (s).source = 'configuration file' THEN pg_temp.canonical(s, (s).boot_val)
            ELSE value
        END AS later
    ) after_restart
    WHERE (s).context IS DISTINCT FROM 'internal' OR r.name = 'data_checksums'
), rules AS (
    SELECT type, database, user_name, address, netmask, auth_method,
        concat_ws(' ', type, array_to_string(database, ','), array_to_string(user_name, ','), address, netmask, auth_method,
            array_to_string(options, ' ')) AS text
    FROM pg_hba_file_rules WHERE error IS NULL AND type IS NOT NULL
), maps (line) AS (
\if :since_15
    SELECT concat_ws(' ', map_name, sys_name, pg_username) FROM pg_ident_file_mappings WHERE error IS NULL
\else
    SELECT line FROM string_to_array(pg_read_file(current_setting('ident_file'), 0, 1000000, true), chr(10)) lines,
        unnest(lines) raw, btrim(regexp_replace(regexp_replace(raw, '#.*|"', '', 'g'), '[[:space:]]+', ' ', 'g')) line
    WHERE line <> ''
\endif
)
SELECT json_build_object(
    'major', current_setting('server_version_num')::int / 10000,
    'has_recipe', :'has_recipe'::bool,
    'has_host_socket', current_setting('hba_file') = '/tmp/postgresql/host_pg_hba.conf',
    'wal', CASE WHEN NOT pg_is_in_recovery() THEN pg_current_wal_lsn() - '0/0' END,
    'has_fence', :'has_recipe' AND pg_read_binary_file('/tmp/postgresql/postgresql.conf', 0, 9999999, true)
        LIKE '%/inactive.conf%' OR EXISTS (SELECT FROM pg_file_settings WHERE sourcefile ~ '/vmcompose[.]conf$'),
    'timeline', (SELECT timeline_id FROM pg_control_checkpoint()),
    'settings', (SELECT json_agg(settings) FROM settings),
    'has_replication_role', EXISTS (SELECT FROM pg_roles WHERE rolreplication AND rolcanlogin AND NOT rolsuper),
    'rules', ARRAY(SELECT to_json(rules) FROM rules),
    -- A rule with both a type and an error, such as hostssl without TLS, does not keep the file from loading.
    'rule_errors', ARRAY(SELECT concat_ws(': ', 'line ' || line_number, error) FROM pg_hba_file_rules WHERE type IS NULL),
    'maps', ARRAY(TABLE maps));
