-- Describes what belongs to no database, as rows of a kind, a name, a part and a checksum. The parameters are the lower major
-- version of both servers, and the pattern of the settings that belong to a server's place in its cluster.
WITH roles AS (
    SELECT * FROM pg_authid WHERE rolname !~ '^vmproxy_cutover_'
), named (classoid, objoid, kind, name, owner, acl) AS (
    SELECT 'pg_authid'::regclass::oid, oid, 'role', rolname::text, NULL::oid, NULL::aclitem[] FROM roles
    UNION ALL
    SELECT tableoid, oid, 'database', datname, datdba, coalesce(datacl, acldefault('d', datdba))
    FROM pg_database WHERE datname <> 'template0'
    UNION ALL
    /* since 15 */
    SELECT tableoid, oid, 'tablespace', spcname, spcowner, coalesce(spcacl, acldefault('t', spcowner)) FROM pg_tablespace
), settings (kind, name, part, setting, value) AS (
    SELECT CASE setdatabase WHEN 0 THEN 'role' ELSE 'database' END, coalesce(datname, rolname, 'ALL')::text,
        concat('setting ', setting, CASE WHEN setdatabase <> 0 THEN ' for ' || rolname END), setting,
        substr(entry, length(setting) + 2)
    FROM pg_db_role_setting LEFT JOIN pg_database d ON d.oid = setdatabase LEFT JOIN roles r ON r.oid = setrole,
        unnest(setconfig) entry, lower(split_part(entry, '=', 1)) setting
    WHERE (setrole = 0 OR r.oid IS NOT NULL) AND datname IS DISTINCT FROM 'template0'
    UNION ALL
    -- See export-settings.sql and reset-settings.sql. The last line of a setting counts.
    (SELECT DISTINCT ON (2) 'setting', lower(f.name), CASE
        WHEN context <> 'postmaster' AND (vartype, context) <> ('string', 'sighup') AND s.name !~ '^plpgsql'
        THEN 'ALTER SYSTEM' ELSE 'local ALTER SYSTEM' END, lower(f.name), f.setting
    FROM pg_file_settings f LEFT JOIN pg_settings s ON lower(s.name) = lower(f.name)
    WHERE f.sourcefile ~ '/postgresql\.auto\.conf$' AND lower(f.name) !~ $2 ORDER BY 2, seqno DESC)
)
SELECT kind, textsend(name), textsend(part), encode(sha256(textsend(concat(value))), 'hex') FROM (
    SELECT 'role', rolname::text, 'attributes', (rolsuper, rolinherit, rolcreaterole, rolcreatedb, rolcanlogin, rolreplication,
        rolbypassrls, rolconnlimit, nullif(rolvaliduntil, 'infinity'))::text
    FROM roles WHERE rolname !~ '^pg_' OR rolsuper OR rolcanlogin
    UNION ALL
    SELECT 'role', rolname, 'password', rolpassword FROM roles WHERE rolpassword IS NOT NULL
    UNION ALL
    -- Before 16, a membership has no such options. The outer query then supplies their values.
    SELECT 'role', r.rolname, 'membership in ' || g.rolname, (bool_or(is_admin),
        CASE WHEN $1 >= 16 OR NOT bool_or(is_admin) THEN (bool_or(inherits), bool_or(sets)) END)::text
    FROM (SELECT oid, rolname, rolinherit AS inherit_option, true AS set_option FROM roles) r, roles g, LATERAL (
        SELECT admin_option, inherit_option, set_option FROM pg_auth_members WHERE (member, roleid) = (r.oid, g.oid)
    ) options (is_admin, inherits, sets) GROUP BY 2, 3
    UNION ALL
    SELECT 'database', datname, part, value FROM pg_database d, LATERAL (VALUES
        ('template', datistemplate::text),
        ('attributes', (encoding, datcollate, datctype, coalesce(to_jsonb(d) ->> 'datlocprovider', 'c'), datallowconn,
            datconnlimit, (SELECT spcname FROM pg_tablespace WHERE oid = dattablespace))::text)
    ) parts (part, value) WHERE datname <> 'template0'
    UNION ALL
    SELECT 'tablespace', spcname, 'options', ARRAY(SELECT unnest(spcoptions) ORDER BY 1)::text FROM pg_tablespace
    UNION ALL
    SELECT 'subscription', subname, 'attributes', '' FROM pg_subscription
    UNION ALL
    SELECT kind, name, 'owner', pg_get_userbyid(owner) FROM named WHERE owner IS NOT NULL
    UNION ALL
    SELECT kind, name, 'privileges', array_agg(DISTINCT (pg_get_userbyid(grantee), privilege_type, is_grantable))::text
    FROM named, aclexplode(nullif(acl, '{}')) WHERE grantee <> 10 GROUP BY 1, 2
    UNION ALL
    SELECT kind, name, 'comment', description FROM named JOIN pg_shdescription USING (classoid, objoid)
    UNION ALL
    SELECT kind, name, 'security label of ' || provider, label FROM named JOIN pg_shseclabel USING (classoid, objoid)
    UNION ALL
    -- A restore quotes the items of a list again.
    SELECT kind, name, part, CASE WHEN setting ~ '^(search_path|temp_tablespaces)$|_preload_libraries$'
        THEN lower(translate(value, '" ', '') COLLATE "C") ELSE value END
    FROM settings
) objects (kind, name, part, value)
