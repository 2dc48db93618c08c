\connect template1
SELECT pg_get_viewdef('slow_reads');
