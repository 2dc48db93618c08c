-- Gives the older server the newer one's roles and privileges. Roles come from the hooks, because no trigger reports them, and
-- because consumers can read the stream. Migrations arrive before or after that, so both name a role by its OID on the newer
-- server. These routines write to the catalogs: commands would depend on their order, and put password hashes into statements.

-- Maps each key of survey.sql to {"id": a role's OID here, "version": what was last applied}. All databases need it, so it is
-- a comment, which only a superuser can write. Nobody else changes the map or a role until the caller's transaction ends.
CREATE FUNCTION vmproxy_cutover.lock_roles() RETURNS jsonb LANGUAGE sql AS $$
    LOCK pg_shdescription IN SHARE ROW EXCLUSIVE MODE;
    SELECT shobj_description('vmproxy_cutover_apply'::text::regrole, 'pg_authid')::jsonb;
$$;

CREATE PROCEDURE vmproxy_cutover.save_roles(map jsonb) LANGUAGE sql AS $$
    UPDATE pg_shdescription SET description = map
    WHERE (classoid, objoid) = ('pg_authid'::regclass, 'vmproxy_cutover_apply'::text::regrole)
$$;

-- Finds a role of the newer server. One that the hooks have not brought yet is created, without any rights.
CREATE FUNCTION vmproxy_cutover.local_role(remote oid, name text DEFAULT NULL) RETURNS regrole LANGUAGE plpgsql AS $$
DECLARE
    map jsonb := vmproxy_cutover.lock_roles();
    id oid := (SELECT oid FROM pg_authid WHERE oid = (map -> remote::text ->> 'id')::oid);
BEGIN
    IF map IS NULL THEN
        -- A rebuild pairs the roles in its last step. The worker tries again after that.
        RAISE lock_not_available USING MESSAGE = 'the roles are not paired yet';
    ELSIF id IS NOT NULL THEN
        RETURN id;
    ELSIF remote < 16384 OR name IS NULL THEN
        RAISE 'it lacks the role %', coalesce(name, map -> remote::text ->> 'name', remote::text);
    ELSIF to_regrole(quote_ident(name)) IS NOT NULL THEN
        name := 'vmproxy_new_role_' || remote;
    END IF;
    EXECUTE format('CREATE ROLE %I', name);
    id := to_regrole(quote_ident(name));
    CALL vmproxy_cutover.save_roles(map || jsonb_build_object(remote, jsonb_build_object('id', id)));
    RETURN id;
END $$;

-- Turns the newer server's rows of aclexplode into a list for this one.
CREATE FUNCTION vmproxy_cutover.local_acl(privileges jsonb) RETURNS aclitem[] LANGUAGE sql STRICT AS $$
    SELECT ARRAY(
        SELECT format('%s=%s/"%s"',
            CASE WHEN grantee <> 0
                THEN '"' || replace(pg_get_userbyid(vmproxy_cutover.local_role(grantee)), '"', '""') || '"' END,
            string_agg(split_part(substr(makeaclitem(0, 10, privilege_type, is_grantable)::text, 2), '/', 1), ''),
            replace(pg_get_userbyid(vmproxy_cutover.local_role(grantor)), '"', '""'))::aclitem
        FROM ROWS FROM (jsonb_to_recordset(privileges) AS (grantor oid, grantee oid, privilege_type text, is_grantable boolean))
            WITH ORDINALITY
        WHERE privilege_type <> 'MAINTAIN' OR current_setting('server_version_num')::int >= 170000
        GROUP BY grantee, grantor ORDER BY min(ordinality))
$$;

CREATE FUNCTION vmproxy_cutover.set_privileges(catalog regclass, id oid, column_name name, privileges jsonb) RETURNS void
LANGUAGE plpgsql AS $$
DECLARE
    acl aclitem[] := vmproxy_cutover.local_acl(nullif(privileges, 'null'));
    home oid := coalesce((SELECT oid FROM pg_database WHERE datname = current_database() AND tableoid <> catalog), 0);
    number int := 0;
BEGIN
    -- An empty array has no dimensions, and an ACL needs one. A column's default ACL is an empty one that has it.
    IF cardinality(acl) = 0 THEN
        acl := acldefault('c', 10);
    END IF;
    IF column_name IS NULL THEN
        EXECUTE format('UPDATE %s SET %I = $1 WHERE oid = $2', catalog,
            (SELECT attname FROM pg_attribute WHERE attrelid = catalog AND atttypid = 'aclitem[]'::regtype)) USING acl, id;
    ELSE
        UPDATE pg_attribute SET attacl = acl WHERE (attrelid, attname) = (id, column_name) RETURNING attnum INTO STRICT number;
    END IF;
    -- As after GRANT, the object depends on each role but its owner and the predefined ones.
    DELETE FROM pg_shdepend WHERE (dbid, classid, objid, objsubid, deptype) = (home, catalog, id, number, 'a');
    INSERT INTO pg_shdepend SELECT DISTINCT home, catalog, id, number, 'pg_authid'::regclass, holder, 'a'::"char"
    FROM unnest(acl) item, aclexplode(ARRAY[item]), unnest(ARRAY[grantor, grantee]) holder
    WHERE holder >= 16384 AND NOT EXISTS (
        SELECT FROM pg_shdepend WHERE (dbid, classid, objid, refobjid, deptype) = (home, catalog, id, holder, 'o'));
END $$;

CREATE PROCEDURE vmproxy_cutover.set_memberships(id regrole, memberships jsonb) LANGUAGE plpgsql AS $$
DECLARE
    has_options boolean := current_setting('server_version_num')::int >= 160000;
    entry jsonb;
    wanted pg_auth_members;
BEGIN
    IF has_options THEN
        DELETE FROM pg_shdepend WHERE (classid, objid) IN (SELECT m.tableoid, m.oid FROM pg_auth_members m WHERE member = id);
    END IF;
    DELETE FROM pg_auth_members WHERE member = id;
    FOR entry IN SELECT value FROM jsonb_array_elements(nullif(memberships, 'null')) ORDER BY value -> 'admin_option' DESC LOOP
        wanted := jsonb_populate_record(wanted, entry);
        wanted.member := id;
        wanted.roleid := vmproxy_cutover.local_role(wanted.roleid);
        -- Before 16, a grantor may have been dropped.
        wanted.grantor := coalesce(vmproxy_cutover.lock_roles() -> wanted.grantor::text ->> 'id', '10');
        IF has_options THEN
            wanted.oid := pg_nextoid('pg_auth_members', 'oid', 'pg_auth_members_oid_index');
            INSERT INTO pg_shdepend
            SELECT 0, 'pg_auth_members'::regclass, wanted.oid, 0, 'pg_authid'::regclass, wanted.grantor, 'a'
            WHERE wanted.grantor >= 16384;
        -- A member with the admin option can give itself the others anyway.
        ELSIF NOT wanted.admin_option AND (entry -> 'set_option' = 'false'
            OR (entry ->> 'inherit_option')::boolean <> (SELECT rolinherit FROM pg_authid WHERE oid = id))
        THEN
            RAISE 'the membership of % in % has INHERIT or SET options', id, wanted.roleid::regrole;
        END IF;
        INSERT INTO pg_auth_members SELECT wanted.*
        WHERE has_options OR NOT EXISTS (SELECT FROM pg_auth_members WHERE (roleid, member) = (wanted.roleid, id));
    END LOOP;
END $$;

CREATE PROCEDURE vmproxy_cutover.set_settings(id regrole, settings jsonb) LANGUAGE plpgsql AS $$
DECLARE
    wanted record;
    entry text;
BEGIN
    DELETE FROM pg_db_role_setting WHERE setrole = id;
    FOR wanted IN SELECT * FROM jsonb_to_recordset(nullif(settings, 'null')) AS (database name, config text[]) LOOP
        -- The command rejects what this version does not know, but takes a list for one item.
        FOREACH entry IN ARRAY wanted.config LOOP
            EXECUTE format('ALTER ROLE %s %s SET %I = %L', id, 'IN DATABASE ' || quote_ident(wanted.database),
                split_part(entry, '=', 1), substr(entry, strpos(entry, '=') + 1));
        END LOOP;
        UPDATE pg_db_role_setting SET setconfig = wanted.config
        WHERE setrole = id AND setdatabase = coalesce((SELECT oid FROM pg_database WHERE datname = wanted.database), 0);
    END LOOP;
END $$;

-- Takes the changed definitions, and the versions of all. Returns the dropped roles that still have objects or privileges here.
CREATE FUNCTION vmproxy_cutover.apply_roles(definitions jsonb, versions jsonb) RETURNS SETOF text LANGUAGE plpgsql AS $$
DECLARE
    wanted jsonb;
    id regrole;
    map jsonb;
    dropped text;
BEGIN
    FOR wanted IN SELECT value FROM jsonb_array_elements(definitions) WHERE value ? 'rolname' LOOP
        id := vmproxy_cutover.local_role((wanted ->> 'oid')::oid, wanted ->> 'rolname');
        -- The role that has this name is renamed or dropped too.
        UPDATE pg_authid SET rolname = 'vmproxy_old_role_' || oid WHERE rolname = wanted ->> 'rolname' AND oid <> id;
        UPDATE pg_authid SET rolname = w.rolname, rolsuper = w.rolsuper, rolinherit = w.rolinherit, rolcreatedb = w.rolcreatedb,
            rolcreaterole = w.rolcreaterole, rolcanlogin = w.rolcanlogin, rolreplication = w.rolreplication,
            rolbypassrls = w.rolbypassrls, rolconnlimit = w.rolconnlimit, rolpassword = w.rolpassword,
            rolvaliduntil = w.rolvaliduntil
        FROM jsonb_populate_record(NULL::pg_authid, wanted) w WHERE pg_authid.oid = id;
        EXECUTE format('COMMENT ON ROLE %s IS %L', id, wanted ->> 'description');
    END LOOP;
    FOR wanted IN SELECT value FROM jsonb_array_elements(definitions) WHERE value ? 'rolname' LOOP
        id := vmproxy_cutover.local_role((wanted ->> 'oid')::oid);
        CALL vmproxy_cutover.set_memberships(id, wanted -> 'memberships');
        CALL vmproxy_cutover.set_settings(id, wanted -> 'settings');
    END LOOP;
    PERFORM vmproxy_cutover.set_privileges(d.tableoid, d.oid, NULL, value -> 'acl')
    FROM jsonb_array_elements(definitions) JOIN pg_database d ON datname = value ->> 'database';

    map := vmproxy_cutover.lock_roles();
    -- A dropped role loses its access at once. Its memberships would also keep their grantor from being dropped.
    FOR id IN SELECT (value ->> 'id')::oid FROM jsonb_each(map) WHERE NOT versions ? key LOOP
        UPDATE pg_authid SET rolcanlogin = false, rolpassword = NULL WHERE oid = id;
        CALL vmproxy_cutover.set_memberships(id, NULL);
    END LOOP;
    FOR dropped, id IN SELECT key, (value ->> 'id')::oid FROM jsonb_each(map) WHERE NOT versions ? key LOOP
        IF EXISTS (SELECT FROM pg_shdepend WHERE (refclassid, refobjid) = ('pg_authid'::regclass, id)) THEN
            RETURN NEXT id;
            CONTINUE;
        ELSIF EXISTS (SELECT FROM pg_authid WHERE oid = id) THEN
            EXECUTE format('DROP ROLE %s', id);
        END IF;
        map := map - dropped;
    END LOOP;
    SELECT jsonb_object_agg(key, value || jsonb_build_object('version', versions -> key)) INTO map FROM jsonb_each(map);
    CALL vmproxy_cutover.save_roles(map);
END $$;
