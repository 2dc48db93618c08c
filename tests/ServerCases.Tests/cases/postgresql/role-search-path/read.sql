SELECT to_regrole('planted'), setconfig[1] IN (
    'search_path=my-app;create/**/role/**/planted, "A,b",public', 'search_path="my-app;create/**/role/**/planted", "A,b", public')
FROM pg_db_role_setting WHERE setrole = 'listed'::regrole;
