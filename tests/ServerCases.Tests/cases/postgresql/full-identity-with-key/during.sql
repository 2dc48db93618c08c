DO $$BEGIN
    ASSERT NOT EXISTS (SELECT FROM pg_publication WHERE pubname = 'vmproxy_cutover')
        OR EXISTS (SELECT FROM pg_publication_tables WHERE (schemaname, tablename) = (current_schema, 'captured')),
        'The table is left to the pause.';
END$$;
UPDATE captured SET id = id + 1;
