CREATE PROCEDURE quiet() SET sql_log_bin = 0;
