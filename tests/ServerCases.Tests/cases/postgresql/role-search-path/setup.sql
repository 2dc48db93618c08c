-- A role's search path is stored as the role wrote it. A copy must read it as a list of names, not as SQL.
CREATE ROLE listed;
SELECT set_config('search_path', 'my-app;create/**/role/**/planted, "A,b",public', false);
ALTER ROLE listed IN DATABASE postgres SET search_path FROM CURRENT;
