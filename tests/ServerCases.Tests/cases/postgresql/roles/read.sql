SELECT rolname, rolcanlogin, rolinherit, rolconnlimit, rolpassword, pg_has_role(oid, 'pg_monitor', 'USAGE'),
    pg_has_role(oid, 'readers', 'MEMBER WITH ADMIN OPTION') AND rolname <> 'readers'
FROM pg_authid WHERE rolname IN ('readers', 'manager', 'Ann O''Neil') ORDER BY 1;
