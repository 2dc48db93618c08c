-- The servers hand out different OIDs, but in the same order.
SELECT least(oid, 2000), lomowner::regrole, lomacl, md5(lo_get(oid)), obj_description(oid, 'pg_largeobject')
FROM pg_largeobject_metadata ORDER BY oid;
