SELECT relowner::regrole FROM pg_class WHERE oid = 'owned'::regclass;
