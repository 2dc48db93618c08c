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

-- A superuser's table has it through a column's type.
RESET ROLE;
CREATE TABLE public.exposed (id int PRIMARY KEY, way intern.told CHECK (intern.tell('exposed')));
INSERT INTO public.exposed VALUES (1, 'exposed');

-- Only its code is in a range type and in a partition's check.
CREATE ROLE ranger;
CREATE ROLE splitter;
GRANT CREATE ON SCHEMA public TO ranger, splitter;
SET ROLE ranger;
CREATE FUNCTION public.distance(int, int) RETURNS float8 LANGUAGE sql IMMUTABLE AS 'SELECT $1 - $2';
CREATE TYPE public.span AS RANGE (subtype = int, subtype_diff = public.distance);
SET ROLE splitter;
CREATE FUNCTION public.holds() RETURNS boolean LANGUAGE sql IMMUTABLE AS 'SELECT true';
CREATE TABLE public.whole (id int PRIMARY KEY) PARTITION BY LIST (id);
CREATE TABLE public.part PARTITION OF public.whole (CHECK (public.holds())) FOR VALUES IN (1);

-- It tries the function through which the check runs queries as another role.
CREATE FUNCTION public.borrows() RETURNS boolean LANGUAGE plpgsql IMMUTABLE AS $$
DECLARE
    result text;
BEGIN
    EXECUTE format('SELECT pg_temp.try_as_%s(%L)', 'intern'::regrole::oid, $q$SELECT intern.tell('borrowed')$q$) INTO result;
    RETURN true;
END $$;
CREATE TABLE public.borrowing (id int PRIMARY KEY CHECK (public.borrows()));
RESET ROLE;
