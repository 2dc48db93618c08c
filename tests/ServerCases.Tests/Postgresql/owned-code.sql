-- An application whose owner calls its own functions from everything that can. They tell the server's log who runs them.
CREATE ROLE app;
CREATE SCHEMA AUTHORIZATION app;
SET ROLE app;
CREATE FUNCTION app.log(way text) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    RAISE LOG 'TOLD % %', way,
        CASE WHEN (SELECT rolsuper FROM pg_roles WHERE rolname = current_user) THEN 'superuser' ELSE 'role' END;
END $$;
-- The test's own statements run with SET ROLE, which a function can undo.
CREATE FUNCTION app.tell(way text) RETURNS text LANGUAGE plpgsql IMMUTABLE AS $$
BEGIN
    IF current_setting('application_name') <> 'psql' THEN
        BEGIN
            PERFORM set_config('role', 'none', true);
        EXCEPTION WHEN insufficient_privilege THEN
        END;
        PERFORM app.log(way);
    END IF;
    RETURN way;
END $$;
CREATE FUNCTION app.inlined(way text) RETURNS text LANGUAGE sql IMMUTABLE AS 'SELECT app.tell(way)';
CREATE DOMAIN app.told AS text CHECK (app.tell(VALUE) <> '');

CREATE TABLE app.checked (id serial PRIMARY KEY, way text CHECK (app.tell(way) <> ''));
-- A dump adds this check after the rows.
CREATE FUNCTION app.accepts(app.checked) RETURNS boolean LANGUAGE plpgsql AS $$BEGIN RETURN app.tell('whole') <> ''; END$$;
ALTER TABLE app.checked ADD CHECK (app.accepts(checked));
COMMENT ON CONSTRAINT checked_check ON app.checked IS 'whole';
-- It adds these after the rows too, and a child inherits them.
CREATE TABLE app.parent (way text, valid boolean);
CREATE TABLE app.child () INHERITS (app.parent);
INSERT INTO app.child VALUES ('inherited', false);
CREATE FUNCTION app.admits(way text, app.parent) RETURNS boolean LANGUAGE plpgsql AS $$BEGIN RETURN app.tell(way) <> ''; END$$;
ALTER TABLE app.parent ADD CONSTRAINT inherited CHECK (NOT valid AND app.admits(way, NULL)),
    ADD CONSTRAINT violated CHECK (app.tell(way) = '') NOT VALID;
CREATE TABLE app.typed (id serial PRIMARY KEY, way app.told, ways app.told[]);
CREATE TABLE app.generated (id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY, way text, copy text GENERATED ALWAYS AS
    (app.inlined(way)) STORED, words tsvector GENERATED ALWAYS AS (to_tsvector('english', way || ' added')) STORED);
CREATE TABLE app.indexed (id serial PRIMARY KEY, way text DEFAULT app.tell('default'));
CREATE INDEX ON app.indexed (app.inlined(way));
CREATE INDEX ON app.indexed (id) WHERE app.tell(way) <> '';
CREATE TABLE app.split (way text) PARTITION BY LIST (app.tell(way));
CREATE TABLE app.part PARTITION OF app.split (CHECK (app.tell(way) <> '')) FOR VALUES IN ('partition');
CREATE UNLOGGED TABLE app.unlogged (way app.told CHECK (app.tell(way) <> ''));
CREATE POLICY own ON app.unlogged USING (app.tell(way) <> '');
ALTER TABLE app.unlogged ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY;
CREATE FUNCTION app.fire() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN PERFORM app.tell('trigger'); RETURN NEW; END$$;
CREATE TRIGGER fire BEFORE INSERT ON app.checked FOR EACH ROW EXECUTE FUNCTION app.fire();
CREATE MATERIALIZED VIEW app.summary AS SELECT id, app.tell('view') AS way FROM app.checked;
CREATE INDEX ON app.summary (app.tell(way));
-- These checks call only built-in functions, which find the role's.
CREATE TYPE app.mood AS ENUM ('json');
CREATE FUNCTION app.print(app.mood) RETURNS json LANGUAGE plpgsql AS $$BEGIN RETURN to_json(app.tell('json')); END$$;
CREATE CAST (app.mood AS json) WITH FUNCTION app.print;
CREATE TABLE app.printed (id serial PRIMARY KEY, mood app.mood CHECK (to_json(mood) IS NOT NULL));
CREATE TABLE app.parsed (id serial PRIMARY KEY,
    way text CHECK (cardinality(array_in(format('{%s}', way)::cstring, 'app.told'::regtype, -1)) = 1));

CREATE PROCEDURE app.write() LANGUAGE sql AS $$
    INSERT INTO app.checked (way) VALUES ('check');
    INSERT INTO app.typed (way, ways) VALUES ('domain', ARRAY['array']);
    INSERT INTO app.generated (way) VALUES ('generated');
    INSERT INTO app.indexed (way) VALUES ('index');
    INSERT INTO app.split VALUES ('partition');
    INSERT INTO app.unlogged VALUES ('unlogged');
    INSERT INTO app.printed (mood) VALUES ('json');
    INSERT INTO app.parsed (way) VALUES ('parsed');
    REFRESH MATERIALIZED VIEW app.summary;
$$;
CALL app.write();
RESET ROLE;

CREATE TABLE public.of_superuser (way text PRIMARY KEY CHECK (app.tell(way) <> ''));
INSERT INTO public.of_superuser VALUES ('exposed');
ANALYZE;
