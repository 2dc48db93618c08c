-- A checksum of each object that belongs to no database. A baseline (the parameter) omits what cannot be copied at all, so
-- that such an object counts as a change even if it appeared right after the check. What reverse replication carries also has a
-- key, and its definition for apply-roles.sql.
SELECT concat_ws(':', encode(sha256(textsend(concat(definition))), 'hex'), key), textsend(translate(name, E'\r\n', '  ')),
    textsend(CASE WHEN key IS NULL THEN '' ELSE definition END)
FROM (
    SELECT 'role ' || rolname, to_json(r)::text, true, oid || ':' || encode(textsend(rolname), 'hex')
    FROM (
        SELECT a.*, memberships, settings, description FROM pg_authid a
            LEFT JOIN (
                SELECT member, json_agg(m ORDER BY roleid, grantor) AS memberships FROM pg_auth_members m GROUP BY 1
            ) m ON member = a.oid
            LEFT JOIN (
                SELECT setrole, json_agg(json_build_object('database', datname, 'config', setconfig) ORDER BY datname) AS settings
                FROM pg_db_role_setting LEFT JOIN pg_database d ON d.oid = setdatabase
                WHERE concat(datname) !~ '^vmproxy_cutover_old' GROUP BY 1
            ) s ON setrole = a.oid
            LEFT JOIN pg_shdescription ON (classoid, objoid) = (a.tableoid, a.oid)
    ) r
    UNION ALL
    SELECT 'database ' || datname,
        json_build_object('database', datname, 'acl', CASE WHEN datacl IS NOT NULL THEN
            ARRAY(SELECT to_json(p) FROM unnest(datacl) item, aclexplode(ARRAY[item]) p) END)::text,
        true, 'database' || oid || ':'
    FROM pg_database WHERE datname <> 'template0'
    UNION ALL
    SELECT *, NULL FROM (
        SELECT 'database ' || datname, (oid, datdba, datistemplate, datallowconn, datconnlimit, dattablespace)::text,
            datallowconn AND datname !~ '[\r\n]'
        FROM pg_database WHERE datname <> 'template0'
        UNION ALL
        SELECT concat_ws(' ', 'settings of', (SELECT datname FROM pg_database WHERE oid = setdatabase)), s::text, true
        FROM pg_db_role_setting s WHERE setrole = 0
        UNION ALL
        SELECT 'comment on ' || pg_describe_object(classoid, objoid, 0), description, true
        FROM pg_shdescription WHERE classoid <> 'pg_authid'::regclass
        UNION ALL
        SELECT 'security label on ' || pg_describe_object(classoid, objoid, 0), label, true FROM pg_shseclabel
        UNION ALL
        /* since 15 */
        SELECT 'ALTER SYSTEM settings', pg_read_binary_file('postgresql.auto.conf', 0, 1000000, true)::text, true
        UNION ALL
        SELECT 'tablespace ' || spcname, t::text, true FROM pg_tablespace t
        UNION ALL
        SELECT 'subscription ' || subname, '', false FROM pg_subscription WHERE subname <> 'vmproxy_cutover'
    ) uncarried
) objects (name, definition, copyable, key)
WHERE (copyable OR NOT $1) AND name !~ 'vmproxy_cutover_(old|apply)'
