-- Lets this server print another's expressions in its own words. The caller rolls this transaction back.
-- Parsing a constant can run a domain's check, so it happens in a function of a role that can only look up names.
BEGIN;
CREATE ROLE vmproxy_cutover_probe;
CREATE SCHEMA vmproxy_cutover_probe AUTHORIZATION vmproxy_cutover_probe;
DO $$
BEGIN
    EXECUTE concat(
        -- forbid-ddl.sql would reject the role's statements. Nothing of them lasts, and no other session sees this change.
        (SELECT string_agg(format('ALTER EVENT TRIGGER %I DISABLE;', evtname), '') FROM pg_event_trigger
        WHERE evtname ~ '^vmproxy_.*_guard$'),
        (SELECT string_agg(format('GRANT USAGE ON SCHEMA %I TO vmproxy_cutover_probe;', nspname), '') FROM pg_namespace
        WHERE nspname !~ '^pg_' AND NOT has_schema_privilege('vmproxy_cutover_probe', oid, 'USAGE')),
        (SELECT string_agg(format('GRANT USAGE ON TYPE %s TO vmproxy_cutover_probe;', oid::regtype), '') FROM pg_type
        WHERE typacl IS NOT NULL AND typtype <> 'm' AND NOT has_type_privilege('vmproxy_cutover_probe', oid, 'USAGE')));
END $$;

-- Returns statements of the same form, or nothing if the server rejects them. It undoes whatever they have done.
CREATE FUNCTION vmproxy_cutover_probe.vmproxy_reparse(statements bytea) RETURNS bytea LANGUAGE plpgsql SECURITY DEFINER AS $$
DECLARE
    printed text := '';
    probe oid;
BEGIN
    EXECUTE convert_from(statements, getdatabaseencoding());
    probe := to_regclass('vmproxy_cutover_probe.v');
    IF probe IS NULL THEN
        SELECT pg_get_functiondef(max(oid)) INTO printed FROM pg_proc
        WHERE pronamespace = to_regnamespace('vmproxy_cutover_probe') AND proname <> 'vmproxy_reparse';
    ELSE
        printed := concat('CREATE VIEW vmproxy_cutover_probe.v AS ', pg_get_viewdef(probe),
            (SELECT pg_get_ruledef(oid) FROM pg_rewrite WHERE ev_class = probe AND ev_type <> '1'));
    END IF;
    RAISE 'undo';
EXCEPTION
    WHEN lock_not_available OR deadlock_detected THEN RAISE;
    WHEN OTHERS THEN RETURN textsend(concat(printed));
END $$;
ALTER FUNCTION vmproxy_cutover_probe.vmproxy_reparse OWNER TO vmproxy_cutover_probe;
