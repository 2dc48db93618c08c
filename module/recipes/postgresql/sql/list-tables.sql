-- The relations that the verifier compares, each with a query for the count and the hash sum of the rows in the block "b" of
-- "blocks". Names and queries are returned as bytes, because their encoding is unknown.
WITH columns AS (
    SELECT attrelid, attname, atttypid, atttypmod, row_number() OVER (PARTITION BY attrelid ORDER BY attname) AS n,
        -- The target computes generated columns again, and its text search may stem words differently.
        attgenerated = 'v' OR (attgenerated = 's' AND atttypid = 'tsvector'::regtype) AS is_omitted
    FROM pg_attribute JOIN pg_class c ON c.oid = attrelid
    WHERE attrelid >= 16384 AND relkind IN ('r', 'm') AND attnum > 0 AND NOT attisdropped
), hashes AS (
    -- Hash partitioning keeps these functions the same in all versions. Other types are hashed as text, which is much slower,
    -- because their hash functions ignore differences such as that between 1.0 and 1.00.
    SELECT *, format(CASE
        WHEN n > 64 THEN NULL
        WHEN atttypid = ANY ('{int2,int4,int8}'::regtype[]) THEN 'hashint4extended(%2$s, t.%1$I)'
        WHEN atttypid = ANY ('{text,varchar}'::regtype[]) THEN 'hashtextextended(t.%I COLLATE "C", %s)'
        WHEN atttypid = 'bpchar'::regtype AND atttypmod >= 0 THEN 'hashbpcharextended(t.%I COLLATE "C", %s)'
        -- Printing a document removes a leading line break, so every dump loses one.
        WHEN atttypid = 'xml'::regtype THEN 'hashtextextended(ltrim(textin(xml_out(t.%I)), chr(10)) COLLATE "C", %s)'
        WHEN atttypid = ANY ('{bool,bytea,"\"char\"",date,timestamp,timestamptz,uuid}'::regtype[])
            THEN 'hash_array_extended(ARRAY[t.%I], %s)'
    END, attname, n) AS hash
    FROM columns
), definitions AS (
    SELECT attrelid AS oid,
        sum(hashtextextended(concat_ws(' ', attname, format_type(atttypid, atttypmod)), 0)) AS columns,
        string_agg(attname, ', ') FILTER (WHERE is_omitted) AS omitted,
        concat_ws(' # ', string_agg(format('coalesce(%s, %s)', hash, n), ' # ') FILTER (WHERE hash IS NOT NULL),
            'hashtextextended(ROW(' || string_agg(format('t.%I', attname), ', ' ORDER BY n)
                FILTER (WHERE hash IS NULL AND NOT is_omitted) || ')::text COLLATE "C", 0)', 0) AS hash,
        'true' AS filter
    FROM hashes GROUP BY 1
    UNION ALL
    -- A dump fills the holes of a large object with zeros.
    SELECT 'pg_largeobject'::regclass, 0, NULL,
        $$hashtextextended((loid, pageno, rtrim(encode(data, 'hex'), '0'))::text, 0)$$, $$btrim(data, '\x00') <> ''$$
    UNION ALL
    SELECT 'pg_largeobject_metadata'::regclass, 0, NULL, $$hashtextextended((oid, pg_get_userbyid(lomowner),
        CASE WHEN lomacl <> acldefault('L', lomowner) THEN ARRAY(SELECT unnest(lomacl)::text COLLATE "C" ORDER BY 1) END
    )::text COLLATE "C", 0)$$, 'true'
), places AS (
    SELECT oid AS reltablespace, spcname FROM pg_tablespace
    UNION ALL
    SELECT 0, spcname FROM pg_tablespace t JOIN pg_database ON dattablespace = t.oid WHERE datname = current_database()
), indexes AS (
    SELECT indrelid AS oid, sum(hashtextextended(concat_ws(' ', relname, indisunique, spcname), 0)) AS names,
        string_agg(format('%s:%s', indexrelid, i.xmin), ' ' ORDER BY indexrelid) AS versions
    FROM pg_index i JOIN pg_class c ON c.oid = indexrelid LEFT JOIN places USING (reltablespace)
    WHERE indisvalid AND indisready GROUP BY 1
)
SELECT c.oid::bigint, relfilenode::bigint, relkind::text, is_compared AND (relkind <> 'm' OR relispopulated),
    textsend(nspname::text), textsend(relname::text), relpersistence = 'u',
    c.oid IN (SELECT relation::oid FROM vmproxy_cutover.published),
    c.oid IN (SELECT objid FROM pg_depend WHERE classid = 'pg_class'::regclass AND deptype = 'e'),
    concat(d.columns), concat(indexes.names, '/', hashtext(spcname::text COLLATE "C")),
    concat(indexes.versions), textsend(concat(omitted)),
    textsend(CASE WHEN is_compared THEN format(
        'SELECT blocks.b, digest.* FROM blocks, LATERAL (
            SELECT count(*), coalesce(sum(hashint4extended(1, %s) >> 12), 0)::bigint FROM ONLY %I.%I t WHERE %s AND %s
        ) digest ORDER BY 1',
        coalesce(hash, '0'), nspname, relname, coalesce(filter, 'true'),
        CASE WHEN current_setting('server_version_num')::int >= 140000
            THEN $$t.ctid >= format('(%s,0)', blocks.b)::tid AND t.ctid < format('(%s,0)', blocks.b + 1)::tid$$
            -- These servers cannot scan a range of blocks. A row takes at least 28 bytes.
            ELSE format($$t.ctid = ANY (ARRAY(SELECT (blocks.b, n)::text::tid FROM generate_series(1, %s) n))$$,
                current_setting('block_size')::int / 28)
        END) ELSE '' END)
FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace LEFT JOIN definitions d ON d.oid = c.oid
    LEFT JOIN indexes ON indexes.oid = c.oid LEFT JOIN places USING (reltablespace),
    CAST(relkind IN ('r', 'm') AND nspname <> 'vmproxy_cutover' AS boolean) is_compared
WHERE (c.oid >= 16384 OR d.oid IS NOT NULL) AND relkind IN ('r', 'm', 't', 'S') AND relpersistence <> 't'
