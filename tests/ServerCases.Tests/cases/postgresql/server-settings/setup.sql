ALTER ROLE ALL SET lock_timeout = '77s';
ALTER SYSTEM SET work_mem = '7MB';
ALTER SYSTEM SET search_path = "$user", public, 'Odd schema';
SELECT pg_reload_conf();
