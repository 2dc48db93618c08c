-- Prints the statement that marks the target's foreign keys as valid if the source's are. The keys were added unchecked,
-- because rows can violate a valid key, for example after a load with triggers disabled. So were the checks that a dump
-- adds after the rows, which would have run their functions as the superuser.
SELECT format($$WITH RECURSIVE keys AS (
        SELECT oid FROM pg_constraint WHERE contype IN ('f', 'c') AND conparentid = 0 AND NOT convalidated
            AND (conrelid, conname) NOT IN (SELECT * FROM unnest(%L::regclass[], %L::name[]))
        UNION
        SELECT c.oid FROM pg_constraint c JOIN keys ON conparentid = keys.oid)
    UPDATE pg_constraint SET convalidated = true WHERE oid IN (TABLE keys);$$, array_agg(conrelid::regclass), array_agg(conname))
FROM pg_constraint WHERE contype IN ('f', 'c') AND NOT convalidated AND NOT pg_is_other_temp_schema(connamespace);
