SELECT lo_put(1001, 3, textsend(md5(lo_get(1001))));
SELECT lo_unlink(max(oid)) FROM pg_largeobject_metadata WHERE oid < 2000;
SET ROLE uploader;
SELECT lo_from_bytea(0, 'new'), lo_create(0);
