# There is no transaction_timeout and no MAINTAIN privilege.
/^SET idle_in_transaction_session_timeout = 0;$/ {
    n
    /^SET transaction_timeout = 0;$/d
}
/^(ALTER DEFAULT PRIVILEGES .* )?(GRANT|REVOKE) [A-Z,]+ ON TABLE/ {
    /(GRANT|REVOKE) MAINTAIN ON TABLE/d
    s/,MAINTAIN|MAINTAIN,//
}
