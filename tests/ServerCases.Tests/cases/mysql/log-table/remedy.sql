SET GLOBAL slow_query_log = DEFAULT, GLOBAL log_output = DEFAULT;
