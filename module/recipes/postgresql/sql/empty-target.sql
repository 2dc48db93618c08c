-- Drops the target's databases, roles and settings. Runs in the scratch database.
SELECT CASE WHEN datistemplate THEN format('ALTER DATABASE %I IS_TEMPLATE false', datname) END,
    format('DROP DATABASE %I WITH (FORCE)', datname)
FROM pg_database WHERE datname NOT IN ('template0', current_database()) \gexec

SELECT format('REVOKE ALL ON PARAMETER %I FROM PUBLIC', parname) FROM pg_parameter_acl \gexec

-- DROP OWNED also revokes privileges, and the memberships that a role has granted.
SELECT 'DROP OWNED BY ' || string_agg(quote_ident(rolname), ', '), 'DROP ROLE ' || string_agg(quote_ident(rolname), ', ')
FROM pg_roles WHERE oid >= 16384 AND rolname <> current_user \gexec

SELECT format('ALTER ROLE %I RESET ALL', rolname) FROM pg_roles WHERE rolname !~ '^pg_' \gexec
ALTER ROLE ALL RESET ALL;

-- Settings that need a restart stay, because the server may depend on them to replicate.
SELECT format('ALTER SYSTEM RESET %I', s.name)
FROM pg_file_settings f JOIN pg_settings s ON lower(s.name) = lower(f.name)
WHERE f.sourcefile ~ '/postgresql\.auto\.conf$' AND context <> 'postmaster' AND (vartype, context) <> ('string', 'sighup') \gexec
