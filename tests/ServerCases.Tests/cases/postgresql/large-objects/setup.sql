CREATE ROLE uploader;
SELECT lo_from_bytea(id, 'content') FROM generate_series(1001, 1006) id;
SELECT lo_put(1002, 100000, 'after a hole');
GRANT SELECT ON LARGE OBJECT 1001 TO uploader;
COMMENT ON LARGE OBJECT 1001 IS 'kept';
