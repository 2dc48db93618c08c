-- Prints a script that replaces the rows of the tables selected by :tables with those that they have here.
-- DELETE fails on a table without a key that is in one of the user's publications. TRUNCATE fails on a referenced one.
-- DELETE is quicker for a small table, but doubles its size, which counts against the limit of the next pause.
SELECT format('SELECT %L', format('%3$s ONLY %1$s; %2$s', relation, opening, CASE
        WHEN EXISTS (SELECT FROM pg_constraint WHERE confrelid = relation) THEN 'DELETE FROM'
        WHEN EXISTS (SELECT FROM pg_publication WHERE pubname <> 'vmproxy_cutover') AND vmproxy_cutover.lacks_identity(relation)
            OR pg_table_size(relation) > 1 << 20 THEN 'TRUNCATE'
        ELSE 'DELETE FROM'
    END)),
    format('COPY %s %s TO stdout', relation, columns),
    format('SELECT %L', closing)
FROM vmproxy_cutover.row_loads WHERE relkind = 'r' AND :tables \gexec
