-- Prints a script that loads the empty tables with the OIDs in :tables. Needs tables.sql.
SELECT format('SELECT %L', opening), format('COPY %s %s TO stdout', relation, columns), format('SELECT %L', closing)
FROM :schema.row_loads WHERE relation::oid = ANY (:'tables') \gexec
