-- Other roles may only read the recipe's tables, which their dumps need. Default privileges may have given them more, such as
-- adding a trigger that the event trigger would run as the superuser.
SELECT DISTINCT format('REVOKE ALL ON %s FROM %s', oid::regclass,
    CASE grantee WHEN 0 THEN 'PUBLIC' ELSE grantee::regrole::text END)
FROM pg_class, aclexplode(relacl) WHERE relnamespace = 'vmproxy_cutover'::regnamespace AND grantee <> relowner \gexec
GRANT SELECT ON ALL TABLES IN SCHEMA vmproxy_cutover TO PUBLIC;
-- Migrations can contain any table's rows. hide.sql keeps this table out of dumps.
SELECT 'REVOKE SELECT ON vmproxy_cutover.migrations FROM PUBLIC' WHERE to_regclass('vmproxy_cutover.migrations') > 0 \gexec
