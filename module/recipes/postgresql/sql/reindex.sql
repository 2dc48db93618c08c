-- Rebuilds the B-tree indexes that have a trait in :traits. repair-upgraded.sql rebuilds all others. Needs tables.sql.
SELECT DISTINCT format('REINDEX INDEX %s', relation)
FROM user_relations u JOIN pg_class c ON c.oid = relation JOIN pg_am a ON a.oid = relam, pg_temp.traits(relation) trait
WHERE u.relkind = 'i' AND amname = 'btree' AND trait = ANY (:'traits') \gexec
