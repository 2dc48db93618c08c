SET GLOBAL log_output = 'TABLE', GLOBAL slow_query_log = ON;
