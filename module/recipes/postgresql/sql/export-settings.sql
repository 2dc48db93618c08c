-- Prints a script with the settings that pg_dumpall omits. Lists of names are stored with their quotes.
SELECT format('ALTER %s SET %I = %s;', scope, name,
    CASE WHEN name ~ '^(search_path|temp_tablespaces|\w+_preload_libraries)$'
        THEN CASE WHEN value IN ('', '""') THEN quote_literal('') ELSE value END
        ELSE quote_literal(value)
    END)
FROM (
    SELECT 'SYSTEM', s.name, f.setting
    FROM pg_file_settings f JOIN pg_settings s ON lower(s.name) = lower(f.name)
    WHERE f.sourcefile ~ '/postgresql\.auto\.conf$' AND NOT (vartype = 'string' AND context IN ('postmaster', 'sighup'))
    UNION ALL
    SELECT 'ROLE ALL', split_part(entry, '=', 1), substr(entry, strpos(entry, '=') + 1)
    FROM pg_db_role_setting, unnest(setconfig) entry WHERE setdatabase = 0 AND setrole = 0
) settings (scope, name, value);

\qecho SELECT pg_reload_conf();
