-- Describes a relation as parts, each with the statement that gives it to another server. migrations.sql compares them.

-- Parsing a constant runs the checks of the domains in its type.
CREATE FUNCTION vmproxy_cutover.has_user_constant(tree text) RETURNS boolean LANGUAGE sql STABLE STRICT AS $$
    SELECT EXISTS (SELECT FROM regexp_matches(tree, ':consttype (\d{5,})', 'g') id JOIN pg_type t ON t.oid = id[1]::oid
        WHERE t.oid >= 16384 AND typtype <> 'e')
$$;

-- The older server computes checks, generated columns and indexes as a superuser, so they must not call another role's code.
-- The tree is an expression as the catalog stores it. A cast or a user's type can reach the checks of any domain.
CREATE FUNCTION vmproxy_cutover.is_trusted(tree text, has_user_type boolean DEFAULT false) RETURNS boolean LANGUAGE plpgsql AS $$
BEGIN
    IF has_user_type OR tree ~ 'COERCE(TODOMAIN|VIAIO)' OR vmproxy_cutover.has_user_constant(tree) THEN
        tree := concat(tree, (SELECT string_agg(conbin::text, '') FROM pg_constraint WHERE contypid > 0));
    END IF;
    RETURN tree IS NULL OR NOT EXISTS (
        SELECT FROM regexp_matches(tree, ':(?:op)?funcid (\d+)', 'g') id JOIN pg_proc p ON p.oid = id[1]::oid
            JOIN pg_authid r ON r.oid = proowner
        WHERE provolatile <> 'i' OR NOT rolsuper);
END $$;

-- The value of an added column in the existing rows of a partitioned table. Unlike pg_partition_tree, this locks no partition.
CREATE FUNCTION vmproxy_cutover.missing_value(root oid, column_name name) RETURNS text LANGUAGE sql STABLE AS $$
    WITH RECURSIVE tree (id) AS (SELECT root UNION ALL SELECT inhrelid FROM tree JOIN pg_inherits ON inhparent = id)
    SELECT array_to_string(attmissingval, '') FROM tree JOIN pg_attribute ON (attrelid, attname) = (id, column_name)
    WHERE atthasmissing LIMIT 1
$$;

-- A part with a definition can only be added. One without is a setting, which its statement replaces. A null statement means
-- that the part cannot be carried. Statements run in the order of their steps. A definition has only what can be altered, and
-- no names or labels of other objects. A new partition is built as a table, and attached. Later it inherits what its parent gets.
CREATE FUNCTION vmproxy_cutover.parts(id regclass, is_new boolean)
RETURNS TABLE (step int, part text, definition text, statement text)
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp SET datestyle = ISO SET intervalstyle = postgres SET timezone = UTC
SET extra_float_digits = 3 SET bytea_output = hex SET standard_conforming_strings = on SET quote_all_identifiers = off
SET jit = off SET plan_cache_mode = force_generic_plan AS $$
BEGIN
    RETURN QUERY
    WITH relation AS (
        SELECT c.*, CASE relpersistence WHEN 'u' THEN 'UNLOGGED' END AS persistence,
            (SELECT 'TABLESPACE ' || quote_ident(spcname) FROM pg_tablespace WHERE oid = reltablespace) AS place,
            CASE relreplident WHEN 'f' THEN coalesce(original, 'FULL') WHEN 'd' THEN 'DEFAULT' END AS identity,
            -- What the statements below do not state.
            concat(nullif(reloftype, 0), nullif(relrowsecurity, false), nullif(relforcerowsecurity, false),
                (SELECT amname FROM pg_am WHERE oid = relam AND amname <> 'heap'),
                (SELECT array_agg((tgname, tgenabled) ORDER BY tgname) FROM pg_trigger
                    WHERE tgrelid = id AND ((NOT tgisinternal AND tgparentid = 0) OR tgenabled <> 'O')),
                (SELECT array_agg((rulename, ev_enabled) ORDER BY rulename) FROM pg_rewrite WHERE ev_class = id),
                (SELECT array_agg(inhparent ORDER BY inhseqno) FROM pg_inherits WHERE inhrelid = id AND NOT relispartition)
            ) AS extras
        FROM pg_class c LEFT JOIN vmproxy_cutover.identities i ON i.relation = c.oid WHERE c.oid = id
    ), columns AS (
        SELECT a.*, pg_attrdef.oid AS default_id, adbin::text AS tree, pg_get_expr(adbin, adrelid) AS expression,
            atttypid >= 16384 AND typtype <> 'e' AS has_user_type,
            concat(quote_ident(attname), ' ', format_type(atttypid, atttypmod), ' COLLATE ' || (
                SELECT format('%s.%I', collnamespace::regnamespace, collname) FROM pg_collation
                WHERE oid = attcollation AND oid <> typcollation), ' GENERATED ALWAYS AS (' || pg_get_expr(adbin, adrelid)
                || CASE attgenerated WHEN 's' THEN ') STORED' WHEN 'v' THEN ') VIRTUAL' END) AS declaration,
            CASE nullif(attstorage, typstorage)
                WHEN 'p' THEN 'PLAIN' WHEN 'e' THEN 'EXTERNAL' WHEN 'm' THEN 'MAIN' WHEN 'x' THEN 'EXTENDED' END AS storage,
            CASE attcompression WHEN 'p' THEN 'pglz' WHEN 'l' THEN 'lz4' END AS compression,
            concat(nullif(attstattarget, -1),
                (SELECT array_agg(entry) FROM unnest(attoptions) entry WHERE entry !~ '^pg_attver=')) AS extras
        FROM pg_attribute a JOIN pg_type t ON t.oid = atttypid LEFT JOIN pg_attrdef ON (adrelid, adnum) = (attrelid, attnum)
        WHERE attrelid = id AND attnum > 0 AND NOT attisdropped AND (SELECT relkind IN ('r', 'p') FROM relation)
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
        SELECT i.*, relname, reloptions, vmproxy_cutover.is_trusted(concat(indexprs, indpred)) AS is_trusted,
            (SELECT spcname FROM pg_tablespace WHERE oid = reltablespace) AS place,
            -- These constraints cannot take an existing index.
            indisexclusion OR (relkind = 'I' AND EXISTS (
                SELECT FROM pg_constraint WHERE (conrelid, conindid) = (id, indexrelid) AND contype <> 'f')) AS is_implied,
            concat(nullif(indisclustered, false),
                (SELECT array_agg(attstattarget) FROM pg_attribute WHERE attrelid = indexrelid AND attstattarget >= 0)) AS extras
        FROM pg_index i JOIN pg_class c ON c.oid = indexrelid WHERE indrelid = id AND (indisvalid OR relkind = 'I')
    ), constraints AS (
        SELECT c.*, pg_get_constraintdef(c.oid) AS declaration, to_jsonb(c) -> 'conenforced' AS is_enforced,
            -- Validating a foreign key can call an implicit cast.
            CASE WHEN contype <> 'f' THEN conbin::text ELSE (
                SELECT string_agg(':funcid ' || castfunc, ' ') FROM pg_cast k JOIN pg_type t ON t.oid IN (castsource, casttarget)
                WHERE k.oid >= 16384 AND castcontext = 'i' AND typowner IN (SELECT oid FROM pg_authid WHERE NOT rolsuper)
                    AND EXISTS (SELECT FROM pg_attribute WHERE atttypid >= 16384
                        AND ((attrelid = id AND attnum = ANY (conkey)) OR (attrelid = confrelid AND attnum = ANY (confkey)))))
            END AS tree,
            CASE contype WHEN 'f' THEN conparentid <> 0 WHEN 'c' THEN coninhcount > 0 AND NOT is_new END AS is_inherited
        FROM pg_constraint c
        -- Each server has its own copies of a foreign key for the referenced partitions.
        WHERE conrelid = id AND contype NOT IN ('n', 't')
            AND NOT EXISTS (SELECT FROM pg_constraint p WHERE p.oid = c.conparentid AND p.confrelid <> c.confrelid)
    )
    SELECT 1, 'table', concat_ws(' ', persistence, place, extras),
        CASE WHEN extras <> '' THEN NULL
            WHEN relkind = 'r' THEN format('CREATE %s TABLE %s () %s', persistence, id, place)
            WHEN (SELECT vmproxy_cutover.is_trusted(partexprs::text) FROM pg_partitioned_table WHERE partrelid = id) THEN
                format('CREATE %s TABLE %s (%s) PARTITION BY %s %s', persistence, id,
                    (SELECT string_agg(declaration, ', ' ORDER BY attnum) FROM columns), pg_get_partkeydef(id), place)
        END
    FROM relation WHERE relkind <> 'S'
    UNION ALL
    SELECT CASE deptype WHEN 'i' THEN 4000 ELSE 1 END, 'sequence',
        concat_ws(' ', persistence, type, options, CASE deptype WHEN 'i' THEN attidentity END),
        CASE WHEN deptype = 'i' THEN format('ALTER TABLE %s ALTER %I ADD GENERATED %s AS IDENTITY (SEQUENCE NAME %s %s)',
                owner, attname, CASE attidentity WHEN 'a' THEN 'ALWAYS' ELSE 'BY DEFAULT' END, id, options)
            ELSE format('CREATE %s SEQUENCE %s AS %s %s', persistence, id, type, options)
        END
    FROM sequence
    UNION ALL
    -- Existing rows get the value that this server has stored for them, also if the default was now().
    SELECT 1 + attnum, 'column ' || quote_ident(attname),
        concat_ws(' ', attnum, atttypid, atttypmod, attcollation, storage, compression, c.extras, attgenerated,
            CASE WHEN attgenerated <> '' THEN tree END),
        CASE WHEN c.extras = '' AND vmproxy_cutover.is_trusted(CASE WHEN attgenerated <> '' THEN tree END, has_user_type) THEN
            concat_ws('; ',
                CASE WHEN (is_new AND relkind = 'r') OR (NOT is_new AND NOT relispartition) THEN
                    format('ALTER TABLE %s ADD %s %s', id, declaration, CASE WHEN attgenerated = '' THEN format('DEFAULT %L', CASE
                        WHEN atthasmissing THEN array_to_string(attmissingval, '')
                        WHEN relkind = 'p' THEN vmproxy_cutover.missing_value(id, attname)
                    END) END)
                END,
                format('ALTER TABLE ONLY %s ALTER %I SET STORAGE ', id, attname) || storage,
                format('ALTER TABLE ONLY %s ALTER %I SET COMPRESSION ', id, attname) || compression)
        END
    FROM columns c, relation
    UNION ALL
    -- A default that is set again has a new OID. Its text may be the same, and yet name another sequence or label.
    SELECT 2000, 'default of ' || quote_ident(attname), NULL,
        CASE WHEN vmproxy_cutover.is_trusted(NULL, vmproxy_cutover.has_user_constant(tree)) THEN
            format('CALL vmproxy_cutover.set_default(%L, %L, %L) /* %s */', id, attname, expression, default_id) END
    FROM columns WHERE attgenerated = ''
    UNION ALL
    -- Since 18 this is a constraint, whose name a partition takes from its parent.
    SELECT 3000, 'nullability of ' || quote_ident(attname), NULL,
        format('ALTER TABLE %s ALTER %I %s NOT NULL; %s', id, attname, CASE WHEN attnotnull THEN 'SET' ELSE 'DROP' END, (
            SELECT format('CALL vmproxy_cutover.name_not_null(%L, %L, %L)', id, attname, conname)
            FROM pg_constraint WHERE (conrelid, contype, conkey[1]) = (id, 'n', attnum)))
    FROM columns
    UNION ALL
    SELECT 3000, 'options', NULL, format('CALL vmproxy_cutover.set_options(%L, %L)', id, (
        SELECT string_agg(format('%s%I = %L', CASE WHEN c.oid <> id THEN 'toast.' END, option_name, option_value), ', ')
        FROM pg_class c, pg_options_to_table(c.reloptions) WHERE c.oid IN (id, r.reltoastrelid)))
    FROM relation r WHERE relkind = 'r'
    UNION ALL
    SELECT 5000, 'index ' || quote_ident(relname), concat(reloptions, place, extras), CASE
        WHEN extras <> '' OR NOT is_trusted THEN NULL
        WHEN NOT is_implied THEN
            format('SET default_tablespace = %L; %s; RESET default_tablespace', concat(place), pg_get_indexdef(indexrelid))
        WHEN place IS NULL AND (indisexclusion OR reloptions IS NULL) THEN ''
    END
    FROM indexes
    UNION ALL
    -- A key's definition lacks the options of its index.
    SELECT CASE contype WHEN 'f' THEN 5004 ELSE 5001 END, 'constraint ' || quote_ident(conname),
        concat(condeferrable, condeferred, is_enforced), CASE
        WHEN is_inherited THEN ''
        WHEN vmproxy_cutover.is_trusted(tree) THEN format('ALTER TABLE %s %s ADD CONSTRAINT %I %s',
            CASE WHEN contype NOT IN ('c', 'f') THEN 'ONLY' END, id, conname, CASE
            WHEN contype IN ('p', 'u') AND NOT (SELECT is_implied FROM indexes WHERE indexrelid = conindid) THEN
                format('%s USING INDEX %I %s %s', CASE contype WHEN 'p' THEN 'PRIMARY KEY' ELSE 'UNIQUE' END, conname,
                    CASE WHEN condeferrable THEN 'DEFERRABLE' END, CASE WHEN condeferred THEN 'INITIALLY DEFERRED' END)
            ELSE declaration
        END) END
    FROM constraints
    UNION ALL
    SELECT 5002, 'partition', inhparent::text, CASE WHEN vmproxy_cutover.is_trusted(concat(
            (SELECT string_agg(partexprs::text, '')
            FROM pg_partition_ancestors(id) JOIN pg_partitioned_table ON partrelid = relid),
            -- Attaching evaluates the checks of this partition and of the default one.
            (SELECT string_agg(conbin::text, '') FROM pg_constraint WHERE conrelid IN (id, nullif(partdefid, 0))),
            (SELECT string_agg(tree, '') FROM constraints WHERE contype = 'f')),
            (SELECT bool_or(has_user_type) FROM columns))
        THEN format('ALTER TABLE %s ATTACH PARTITION %s %s', inhparent::regclass, id, pg_get_expr(relpartbound, id)) END
    FROM relation JOIN pg_inherits ON inhrelid = id JOIN pg_partitioned_table ON partrelid = inhparent
    UNION ALL
    SELECT 5003, 'index ' || quote_ident(relname), 'attached',
        format('ALTER INDEX %s ATTACH PARTITION %s', inhparent::regclass, inhrelid::regclass)
    FROM indexes JOIN pg_inherits ON inhrelid = indexrelid
    UNION ALL
    -- Old minor versions do not refresh their cache of a table after PRIMARY KEY USING INDEX, so the worker would miss the key.
    SELECT 5005, 'constraint ' || quote_ident(conname), 'valid', CASE
        WHEN contype = 'p' THEN format('UPDATE pg_class SET relname = relname WHERE oid = %L::regclass', id)
        WHEN contype = 'f' AND is_inherited THEN ''
        WHEN vmproxy_cutover.is_trusted(tree) THEN format('ALTER TABLE %s VALIDATE CONSTRAINT %I', id, conname)
    END
    FROM constraints WHERE contype IN ('p', 'c', 'f') AND convalidated
    UNION ALL
    SELECT 5006, 'replica identity', NULL, format('CALL vmproxy_cutover.set_identity(%L, %L)', id,
        coalesce(identity, (SELECT 'USING INDEX ' || quote_ident(i.relname) FROM indexes i WHERE indisreplident), 'NOTHING'))
    FROM relation WHERE relkind IN ('r', 'p')
    UNION ALL
    -- A sequence follows the table that owns it.
    SELECT CASE relkind WHEN 'S' THEN 6001 ELSE 6000 END, 'owner', NULL, format(
        'CALL vmproxy_cutover.set_owner(%L, %L, %L); CALL vmproxy_cutover.adopt(%L)', 'TABLE ' || id, relowner,
        pg_get_userbyid(relowner), id)
    FROM relation
    UNION ALL
    SELECT 6002, 'OWNED BY', NULL, format('ALTER SEQUENCE %s OWNED BY %s.%I', id, owner, attname)
    FROM sequence WHERE deptype = 'a'
    UNION ALL
    SELECT 7000 + objsubid, label, NULL, format('COMMENT ON %s %s IS %L',
        CASE WHEN objsubid > 0 THEN 'COLUMN' WHEN o.type = 'table constraint' THEN 'CONSTRAINT' ELSE o.type END, o.identity,
        description)
    FROM (
        SELECT 'pg_class'::regclass, id::oid, 'a comment'
        UNION ALL
        SELECT 'pg_class', indexrelid, 'index ' || quote_ident(relname) FROM indexes
        UNION ALL
        SELECT 'pg_constraint', oid, 'constraint ' || quote_ident(conname) FROM pg_constraint WHERE conrelid = id
    ) objects (classoid, objoid, label) JOIN pg_description USING (classoid, objoid),
        pg_identify_object(classoid, objoid, objsubid) o;
END $$;
