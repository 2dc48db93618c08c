-- An ordinary role's function, reached in several ways. It tells the server's log who runs it.
CREATE ROLE intern;
CREATE ROLE reporter;
CREATE SCHEMA AUTHORIZATION intern;
SET ROLE intern;
CREATE FUNCTION intern.tell(way text) RETURNS boolean LANGUAGE plpgsql IMMUTABLE AS $$
BEGIN
    RAISE LOG 'TOLD % %', way,
        CASE WHEN (SELECT rolsuper FROM pg_roles WHERE rolname = current_user) THEN 'superuser' ELSE 'role' END;
    RETURN true;
END $$;
CREATE TABLE intern.checked (way text PRIMARY KEY CHECK (intern.tell(way)));
CREATE TABLE intern.staff (name text PRIMARY KEY, salary int);
GRANT SELECT (salary) ON intern.staff TO reporter;

CREATE DOMAIN intern.told AS text CHECK (intern.tell(VALUE));
CREATE FUNCTION intern.casts() RETURNS boolean LANGUAGE sql IMMUTABLE AS $$SELECT '{cast}'::intern.told[] IS NOT NULL$$;
CREATE TABLE intern.casting (id int PRIMARY KEY CHECK (intern.casts()), tags intern.told[] DEFAULT '{default}');
CREATE TABLE intern.indexed (id oid PRIMARY KEY);
CREATE INDEX ON intern.indexed (id) WHERE intern.tell('index');
