-- Describes a relation as parts, each with the statement that gives it to another server. migrations.sql compares them.

-- The older server computes checks, generated columns and indexes as a superuser, so they must not call another role's code.
-- The tree is an expression as the catalog stores it. A cast or a user's type can reach the checks of any domain.
CREATE FUNCTION vmproxy_cutover.is_trusted(tree text, has_user_type boolean DEFAULT false) RETURNS boolean LANGUAGE plpgsql AS $$
BEGIN
    IF has_user_type OR tree ~ 'COERCE(TODOMAIN|VIAIO)' THEN
        tree := concat(tree, (SELECT string_agg(conbin::text, '') FROM pg_constraint WHERE contypid > 0));
    END IF;
    RETURN tree IS NULL OR NOT EXISTS (
        SELECT FROM regexp_matches(tree, ':(?:op)?funcid (\d+)', 'g') id JOIN pg_proc p ON p.oid = id[1]::oid
            JOIN pg_authid r ON r.oid = proowner
        WHERE provolatile <> 'i' OR NOT rolsuper);
END $$;

-- A part with a definition can only be added. One without is a setting, which its statement replaces. A null statement means
-- that the part cannot be carried. Statements run in the order of their steps.
CREATE FUNCTION vmproxy_cutover.parts(id regclass) RETURNS TABLE (step int, part text, definition text, statement text)
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp SET datestyle = ISO SET intervalstyle = postgres SET timezone = UTC
SET extra_float_digits = 3 SET bytea_output = hex SET standard_conforming_strings = on SET quote_all_identifiers = off
SET jit = off SET plan_cache_mode = force_generic_plan AS $$
BEGIN
    RETURN QUERY
    WITH relation AS (
        SELECT c.*, CASE relpersistence WHEN 'u' THEN 'UNLOGGED' END AS persistence,
            -- What the statements below do not state.
            concat(nullif(reltablespace, 0), nullif(reloftype, 0), nullif(relrowsecurity, false),
                nullif(relforcerowsecurity, false), (SELECT amname FROM pg_am WHERE oid = relam AND amname <> 'heap'),
                (SELECT t.reloptions FROM pg_class t WHERE t.oid = c.reltoastrelid),
                nullif(coalesce(lower(left(original, 1)), relreplident::text), 'd'),
                (SELECT array_agg((tgname, tgenabled) ORDER BY tgname) FROM pg_trigger
                    WHERE tgrelid = id AND (NOT tgisinternal OR tgenabled <> 'O')),
                (SELECT array_agg((rulename, ev_enabled) ORDER BY rulename) FROM pg_rewrite WHERE ev_class = id),
                (SELECT array_agg(inhparent ORDER BY inhseqno) FROM pg_inherits WHERE inhrelid = id)) AS extras
        FROM pg_class c LEFT JOIN vmproxy_cutover.identities i ON i.relation = c.oid WHERE c.oid = id
    ), columns AS (
        SELECT a.*, adbin::text AS tree, pg_get_expr(adbin, adrelid) AS expression,
            atttypid >= 16384 AND typtype <> 'e' AS has_user_type,
            concat(quote_ident(attname), ' ', format_type(atttypid, atttypmod), ' COLLATE ' || (
                SELECT format('%s.%I', collnamespace::regnamespace, collname) FROM pg_collation
                WHERE oid = attcollation AND oid <> typcollation)) AS declaration,
            concat(nullif(attstorage, typstorage), attcompression, nullif(attstattarget, -1),
                (SELECT array_agg(entry) FROM unnest(attoptions) entry WHERE entry !~ '^pg_attver=')) AS extras
        FROM pg_attribute a JOIN pg_type t ON t.oid = atttypid LEFT JOIN pg_attrdef ON (adrelid, adnum) = (attrelid, attnum)
        WHERE attrelid = id AND attnum > 0 AND NOT attisdropped AND (SELECT relkind = 'r' FROM relation)
    ), sequence AS (
        SELECT deptype, refobjid::regclass AS owner, attname, attidentity, seqtypid::regtype AS type, persistence,
            format('INCREMENT %s MINVALUE %s MAXVALUE %s START %s CACHE %s %s', seqincrement, seqmin, seqmax, seqstart, seqcache,
                CASE WHEN seqcycle THEN 'CYCLE' END) AS options
        FROM relation, pg_sequence
            LEFT JOIN pg_depend ON (classid, objid, refclassid) = ('pg_class'::regclass, seqrelid, 'pg_class'::regclass)
                AND deptype IN ('a', 'i')
            LEFT JOIN pg_attribute ON (attrelid, attnum) = (refobjid, refobjsubid)
        WHERE seqrelid = id
    ), indexes AS (
        SELECT i.*, relname, vmproxy_cutover.is_trusted(concat(indexprs, indpred)) AS is_trusted,
            concat(nullif(reltablespace, 0), nullif(indisclustered, false), nullif(indisreplident, false)) AS extras
        FROM pg_index i JOIN pg_class c ON c.oid = indexrelid WHERE indrelid = id AND indisvalid
    ), constraints AS (
        SELECT c.*, pg_get_constraintdef(c.oid) AS declaration FROM pg_constraint c
        WHERE conrelid = id AND contype NOT IN ('n', 't') AND conparentid = 0
    ), privileges AS (
        SELECT attname, place, p.*
        FROM relation, LATERAL (
            SELECT NULL::name, coalesce(relacl, acldefault(CASE relkind WHEN 'S' THEN 's' ELSE 'r' END::"char", relowner))
            UNION ALL
            SELECT a.attname, attacl FROM pg_attribute a WHERE attrelid = id AND NOT attisdropped AND attacl IS NOT NULL
        ) lists (attname, acl), unnest(acl) WITH ORDINALITY items (item, place), aclexplode(ARRAY[item]) p
    )
    SELECT 1, 'table', concat_ws(' ', id, persistence, reloptions, extras),
        CASE WHEN relkind = 'r' AND extras = '' THEN format('CREATE %s TABLE %s () %s', persistence, id, 'WITH (' || (
            SELECT string_agg(format('%I = %L', option_name, option_value), ', ') FROM pg_options_to_table(reloptions)) || ')')
        END
    FROM relation WHERE relkind <> 'S'
    UNION ALL
    SELECT CASE deptype WHEN 'i' THEN 4000 ELSE 1 END, 'sequence',
        concat_ws(' ', id, persistence, type, options, CASE deptype WHEN 'i' THEN attidentity END),
        CASE WHEN deptype = 'i' THEN format('ALTER TABLE %s ALTER %I ADD GENERATED %s AS IDENTITY (SEQUENCE NAME %s %s)',
                owner, attname, CASE attidentity WHEN 'a' THEN 'ALWAYS' ELSE 'BY DEFAULT' END, id, options)
            ELSE format('CREATE %s SEQUENCE %s AS %s %s', persistence, id, type, options)
        END
    FROM sequence
    UNION ALL
    -- Existing rows get the value that this server has stored for them, also if the default was now().
    SELECT 1 + attnum, 'column ' || quote_ident(attname),
        concat_ws(' ', attnum, declaration, extras, attgenerated, CASE WHEN attgenerated <> '' THEN expression END),
        CASE WHEN extras = '' AND vmproxy_cutover.is_trusted(CASE WHEN attgenerated <> '' THEN tree END, has_user_type) THEN
            format('ALTER TABLE %s ADD %s %s', id, declaration, CASE attgenerated
                WHEN 's' THEN format('GENERATED ALWAYS AS (%s) STORED', expression)
                WHEN 'v' THEN format('GENERATED ALWAYS AS (%s) VIRTUAL', expression)
                ELSE format('DEFAULT %L', CASE WHEN atthasmissing THEN array_to_string(attmissingval, '') END)
            END)
        END
    FROM columns
    UNION ALL
    SELECT 2000, 'default of ' || quote_ident(attname), NULL,
        format('ALTER TABLE %s ALTER %I %s', id, attname, coalesce('SET DEFAULT ' || expression, 'DROP DEFAULT'))
    FROM columns WHERE attgenerated = ''
    UNION ALL
    SELECT 3000, 'nullability of ' || quote_ident(attname), NULL,
        format('ALTER TABLE %s ALTER %I %s NOT NULL', id, attname, CASE WHEN attnotnull THEN 'SET' ELSE 'DROP' END)
    FROM columns
    UNION ALL
    SELECT 5000, 'index ' || quote_ident(relname), pg_get_indexdef(indexrelid) || extras,
        CASE WHEN extras <> '' OR NOT is_trusted THEN NULL WHEN indisexclusion THEN '' ELSE pg_get_indexdef(indexrelid) END
    FROM indexes
    UNION ALL
    -- A key's definition lacks the options of its index.
    SELECT CASE contype WHEN 'f' THEN 5002 ELSE 5001 END, 'constraint ' || quote_ident(conname),
        regexp_replace(declaration, ' NOT VALID$', ''),
        CASE WHEN vmproxy_cutover.is_trusted(conbin::text) THEN format('ALTER TABLE %s ADD CONSTRAINT %I %s', id, conname, CASE
            WHEN contype IN ('p', 'u') AND NOT (SELECT indisexclusion FROM pg_index WHERE indexrelid = conindid) THEN
                format('%s USING INDEX %I %s %s', CASE contype WHEN 'p' THEN 'PRIMARY KEY' ELSE 'UNIQUE' END, conname,
                    CASE WHEN condeferrable THEN 'DEFERRABLE' END, CASE WHEN condeferred THEN 'INITIALLY DEFERRED' END)
            ELSE declaration
        END) END
    FROM constraints
    UNION ALL
    -- Old minor versions do not refresh their cache of a table after PRIMARY KEY USING INDEX, so the worker would miss the key.
    SELECT 5003, 'primary key', NULL, format('UPDATE pg_class SET relname = relname WHERE oid = %L::regclass', id)
    FROM constraints WHERE contype = 'p'
    UNION ALL
    SELECT 5003, 'validation of ' || quote_ident(conname), 'valid',
        CASE WHEN vmproxy_cutover.is_trusted(conbin::text) THEN format('ALTER TABLE %s VALIDATE CONSTRAINT %I', id, conname) END
    FROM constraints WHERE contype IN ('c', 'f') AND convalidated
    UNION ALL
    -- A sequence follows the table that owns it.
    SELECT CASE relkind WHEN 'S' THEN 6001 ELSE 6000 END, 'owner', NULL,
        format('ALTER TABLE %s OWNER TO %s; CALL vmproxy_cutover.adopt(%1$L)', id, relowner::regrole)
    FROM relation
    UNION ALL
    SELECT 6002, 'OWNED BY', NULL, format('ALTER SEQUENCE %s OWNED BY %s.%I', id, owner, attname)
    FROM sequence WHERE deptype = 'a'
    UNION ALL
    SELECT 7000, 'privileges', NULL, CASE
        WHEN relacl IS NULL AND NOT EXISTS (SELECT FROM privileges WHERE attname IS NOT NULL) THEN
            format('CALL vmproxy_cutover.revoke_column_privileges(%L)', id)
        WHEN NOT EXISTS (SELECT FROM privileges WHERE grantor <> relowner) THEN
            format('CALL vmproxy_cutover.set_privileges(%L, %L)', id, ARRAY(
                SELECT format('GRANT %s %s ON %s TO %s %s', privilege_type, '(' || quote_ident(attname) || ')', id,
                    CASE grantee WHEN 0 THEN 'PUBLIC' ELSE grantee::regrole::text END,
                    CASE WHEN is_grantable THEN 'WITH GRANT OPTION' END)
                FROM privileges ORDER BY attname, place, privilege_type))
    END
    FROM relation
    UNION ALL
    SELECT 7000, 'comment on ' || o.identity, NULL, format('COMMENT ON %s %s IS %L',
        CASE WHEN objsubid > 0 THEN 'COLUMN' WHEN o.type = 'table constraint' THEN 'CONSTRAINT' ELSE o.type END, o.identity,
        description)
    FROM (
        SELECT 'pg_class'::regclass, id::oid
        UNION ALL
        SELECT 'pg_class', indexrelid FROM indexes
        UNION ALL
        SELECT 'pg_constraint', oid FROM pg_constraint WHERE conrelid = id
    ) objects (classoid, objoid) JOIN pg_description USING (classoid, objoid), pg_identify_object(classoid, objoid, objsubid) o;
END $$;
