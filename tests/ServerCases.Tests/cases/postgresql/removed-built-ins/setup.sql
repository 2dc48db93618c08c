CREATE VIEW writes AS SELECT buffers_clean, buffers_backend FROM pg_stat_bgwriter;
CREATE FUNCTION serial() RETURNS int LANGUAGE sql SET force_parallel_mode = off AS 'SELECT 1';
