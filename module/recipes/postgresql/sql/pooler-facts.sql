-- What the recipe's PgBouncer needs to admit the same clients as the server. See PoolerFacts.cs.
WITH RECURSIVE members (member, name) AS (
    SELECT oid, rolname FROM pg_authid WHERE rolcanlogin
    UNION
    SELECT m.member, g.rolname
    FROM members m JOIN pg_authid a ON a.rolname = m.name JOIN pg_auth_members i ON i.member = a.oid
        JOIN pg_authid g ON g.oid = i.roleid
), grantees (database, role) AS (
    -- This spares most roles the exact test.
    SELECT d.oid, member
    FROM pg_database d, LATERAL (SELECT grantee FROM aclexplode(datacl) UNION SELECT datdba) named
        JOIN members ON name = pg_get_userbyid(grantee)
    UNION
    SELECT d.oid, a.oid FROM pg_database d, pg_authid a WHERE rolsuper AND rolcanlogin
), patterns (are_used) AS (
    SELECT current_setting('server_version_num')::int >= 160000
)
SELECT textsend(json_build_object(
    'roles', ARRAY(
        SELECT json_build_object('name', rolname, 'secret', CASE WHEN rolvaliduntil < now() THEN NULL ELSE rolpassword END)
        FROM pg_authid WHERE rolcanlogin AND (rolconnlimit <> 0 OR rolsuper) ORDER BY rolname),
    'restricted', ARRAY(
        SELECT json_build_object('name', datname, 'users', coalesce(array_agg(rolname ORDER BY rolname) FILTER (
            WHERE datallowconn AND (rolsuper OR (datconnlimit <> 0 AND has_database_privilege(a.oid, d.oid, 'CONNECT')))), '{}'))
        FROM pg_database d LEFT JOIN grantees ON database = d.oid LEFT JOIN pg_authid a ON a.oid = role
        WHERE datname <> 'template0'
            AND NOT (datallowconn AND datconnlimit <> 0 AND has_database_privilege('public', d.oid, 'CONNECT'))
        GROUP BY datname ORDER BY datname),
    'rules', ARRAY(
        SELECT json_build_object(
            'line', line_number, 'type', type, 'address', address, 'netmask', netmask, 'method', auth_method,
            'hasOptions', coalesce(cardinality(options), 0) > 0, 'isValid', type IS NOT NULL,
            'keywords', ARRAY(SELECT d FROM unnest(database) d WHERE d IN ('all', 'sameuser', 'samerole', 'samegroup')),
            'databases', ARRAY(
                SELECT datname FROM pg_database WHERE EXISTS (
                    SELECT FROM unnest(database) d WHERE d NOT IN ('all', 'sameuser', 'samerole', 'samegroup', 'replication')
                        AND CASE WHEN are_used AND d LIKE '/%' THEN datname ~ substr(d, 2) ELSE datname = d END)
                ORDER BY datname),
            'users', CASE WHEN NOT 'all' = ANY (user_name) THEN ARRAY(
                SELECT rolname FROM pg_authid a WHERE rolcanlogin AND EXISTS (
                    SELECT FROM unnest(user_name) u WHERE CASE
                        WHEN u LIKE '+%' THEN (a.oid, substr(u, 2)::name) IN (SELECT * FROM members)
                        WHEN are_used AND u LIKE '/%' THEN rolname ~ substr(u, 2)
                        ELSE rolname = u END)
                ORDER BY rolname) END)
        FROM patterns, pg_hba_file_rules() WITH ORDINALITY WHERE type IS DISTINCT FROM 'local'
        ORDER BY ordinality),
    'settings', (
        SELECT json_object_agg(name, current_setting(name)) FROM unnest(ARRAY[
            'port', 'max_connections', 'data_directory', 'ssl', 'ssl_cert_file', 'ssl_key_file', 'ssl_min_protocol_version',
            'ssl_ciphers', 'listen_addresses']) name)
)::text)
