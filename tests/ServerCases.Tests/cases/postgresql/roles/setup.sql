CREATE ROLE readers;
CREATE ROLE manager;
CREATE ROLE "Ann O'Neil" LOGIN NOINHERIT CONNECTION LIMIT 7 IN ROLE readers
    PASSWORD 'SCRAM-SHA-256$1:c2FsdA==$EGxBI6Ub/T7FcuQ0rRIvGdpzhoDURys4bXnNhCg+BwQ=:IgEFbVGQVvX/QCpiZihN8nsX4U1KwlGXxgifbxBALWA=';
GRANT readers TO manager WITH ADMIN OPTION;
GRANT pg_monitor TO readers;
SELECT 'GRANT SET ON PARAMETER log_statement TO readers' WHERE :SERVER_VERSION_NUM >= 150000 \gexec
ALTER ROLE readers SET search_path = "$user", 'Odd schema';
