-- A server's built-in objects. Another version has an object if it has its key. The pattern finds a use of the object in the
-- definitions of incompatible.sql, and starts with two words that are quicker to search for.
SELECT name, concat(name, shape) AS key, pattern FROM (
    -- A call may also fit another version's parameters.
    SELECT 'function ' || proname, '', format(':funcid %s [^{}]*:funcformat 0 ', oid) FROM pg_proc WHERE oid < 16384
    UNION ALL
    SELECT concat_ws(' ', 'operator', l.typname, oprname, r.typname), '', format(':opno %s ', o.oid)
    FROM pg_operator o LEFT JOIN pg_type l ON l.oid = oprleft LEFT JOIN pg_type r ON r.oid = oprright
    WHERE o.oid < 16384 AND concat(l.typtype, r.typtype) !~ 'p'
    UNION ALL
    -- The set of selected columns starts with the system columns.
    SELECT format('column %s.%s', relname, attname), '',
        format(':relid %s [^(){}]*:selectedCols \(b[ \d]* %s[ )]', attrelid, attnum + 7)
    FROM pg_attribute JOIN pg_class c ON c.oid = attrelid WHERE c.oid < 16384 AND relkind IN ('r', 'v') AND attnum > 0
    UNION ALL
    SELECT 'type ' || typname, '', format(':type %s ', oid) FROM pg_type WHERE oid < 16384 AND typtype = 'p'
    UNION ALL
    SELECT 'the row type of ' || relname, string_agg(attname || typname, ' ' ORDER BY attnum), format(':row %s ', reltype)
    FROM pg_attribute JOIN pg_class c ON c.oid = attrelid JOIN pg_type t ON t.oid = atttypid
    WHERE c.oid < 16384 AND relkind IN ('r', 'v') AND attnum > 0 GROUP BY relname, reltype
    UNION ALL
    SELECT 'setting ' || lower(name), '', format(':setting %s ', lower(name)) FROM pg_settings WHERE name !~ '\.'
) objects (name, shape, pattern)
