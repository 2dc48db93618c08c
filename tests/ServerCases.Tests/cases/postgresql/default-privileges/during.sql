-- A role with privileges on the recipe's tables could add a trigger that runs as the superuser.
DO $$BEGIN
    ASSERT NOT EXISTS (
        SELECT FROM pg_class
        WHERE relnamespace = to_regnamespace('vmproxy_cutover') AND has_table_privilege('default_writer', oid, 'TRIGGER'));
END$$;
