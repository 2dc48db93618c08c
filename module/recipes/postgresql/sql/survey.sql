-- Writes a checksum of each object that belongs to no database. The baseline omits what cannot be copied at all, so that such
-- an object counts as a change even if it appeared right after the check.
SELECT encode(sha256(textsend(definition)), 'hex'), translate(name, E'\r\n', '  ') FROM (
    SELECT 'role ' || rolname, r::text, true FROM pg_authid r
    UNION ALL
    SELECT 'role ' || pg_get_userbyid(member), m::text, true FROM pg_auth_members m
    UNION ALL
    SELECT 'database ' || datname, (oid, datdba, datistemplate, datallowconn, datconnlimit, dattablespace, datacl)::text,
        datallowconn AND datname !~ '[\r\n]'
    FROM pg_database WHERE datname <> 'template0'
    UNION ALL
    SELECT concat_ws(' ', 'settings of', nullif(setrole, 0)::regrole, (SELECT datname FROM pg_database WHERE oid = setdatabase)),
        s::text, true
    FROM pg_db_role_setting s
    UNION ALL
    SELECT 'comment on ' || pg_describe_object(classoid, objoid, 0), description, true FROM pg_shdescription
    UNION ALL
    SELECT 'security label on ' || pg_describe_object(classoid, objoid, 0), label, true FROM pg_shseclabel
    UNION ALL
    SELECT 'privileges on ' || parname, paracl::text, true FROM pg_parameter_acl
    UNION ALL
    SELECT 'ALTER SYSTEM settings', pg_read_binary_file('postgresql.auto.conf', 0, 1000000, true)::text, true
    UNION ALL
    SELECT 'tablespace ' || spcname, spcacl::text, spcname ~ '^pg_' FROM pg_tablespace
    UNION ALL
    SELECT 'subscription ' || subname, '', false FROM pg_subscription
    UNION ALL
    SELECT 'replication slot ' || slot_name, '', false FROM pg_get_replication_slots() WHERE slot_name !~ '^vmproxy_cutover_'
) objects (name, definition, copyable)
WHERE copyable OR NOT :{?baseline}
ORDER BY name COLLATE "C", 1 \g :shared_file

-- Counts the past sessions of each template database that has none now. The last column changes if the counter is reset.
SELECT oid, pg_stat_get_db_sessions(oid), (pg_stat_get_db_stat_reset_time(oid), pg_stat_get_bgwriter_stat_reset_time())
FROM pg_database WHERE datistemplate AND pg_stat_get_db_numbackends(oid) = 0 \g :sessions_file
