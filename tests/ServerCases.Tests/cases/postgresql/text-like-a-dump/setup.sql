-- Names and text that look like the statements that a rollback rewrites.
CREATE ROLE commented;
CREATE SCHEMA "Odd schema";
CREATE TABLE "Odd schema".U&"looks like;\000aa dump" (line) AS
VALUES ('\.'), ('SET idle_in_transaction_session_timeout = 0;'), ('SET transaction_timeout = 0;'), ('GRANT MAINTAIN ON TABLE t');

CREATE FUNCTION script() RETURNS text LANGUAGE sql AS $$SELECT '
SET idle_in_transaction_session_timeout = 0;
SET transaction_timeout = 0;
GRANT SELECT,MAINTAIN ON TABLE t TO u;
CREATE TABLE t (
    NOT NULL a
);
CREATE ROLE postgres;
GRANT a TO b WITH INHERIT TRUE GRANTED BY c;
'$$;
SELECT script() \gset
CREATE TABLE "a,MAINTAIN" (body text DEFAULT :'script');
COMMENT ON TABLE "a,MAINTAIN" IS :'script';
COMMENT ON ROLE commented IS :'script';
GRANT ALL ON "a,MAINTAIN" TO commented;
