-- Expressions whose functions need a search path, and some that only look as if they did.
CREATE SCHEMA words;
CREATE EXTENSION IF NOT EXISTS unaccent;
CREATE FUNCTION words.plain(value text) RETURNS text LANGUAGE plpgsql IMMUTABLE AS $$BEGIN RETURN unaccent(value); END$$;
CREATE FUNCTION words.rare(value text) RETURNS text LANGUAGE plpgsql IMMUTABLE AS $$
BEGIN
    RETURN CASE WHEN value = 'rare' THEN words.plain(value) ELSE value END;
END $$;
CREATE FUNCTION words.literal(value text) RETURNS text LANGUAGE plpgsql IMMUTABLE STRICT AS $$
BEGIN
    RETURN public.unaccent('unaccent', value);
END $$;
CREATE FUNCTION words.qualified(unaccent text) RETURNS text LANGUAGE plpgsql IMMUTABLE AS $$
BEGIN
    -- Not unaccent(value).
    RETURN lower(public.unaccent('public.unaccent', unaccent)) || 'unaccent()';
END $$;
CREATE DOMAIN words.slug AS text CHECK (words.plain(VALUE) = VALUE);

CREATE TABLE words.generated (name text PRIMARY KEY, plain text GENERATED ALWAYS AS (words.plain(name)) STORED);
CREATE TABLE words.indexed (name text PRIMARY KEY);
CREATE INDEX by_rare ON words.indexed (words.rare(name));
CREATE TABLE words.checked (name text PRIMARY KEY CONSTRAINT short CHECK (length(words.literal(name)) < 99), slug words.slug);
CREATE TABLE words.harmless (name text PRIMARY KEY, plain text GENERATED ALWAYS AS (words.qualified(name)) STORED);
INSERT INTO words.harmless VALUES ('a');

-- The check's made-up row fails this assertion. If it ran the function as the superuser, it would report a missing name.
CREATE FUNCTION words.guarded(value text) RETURNS boolean LANGUAGE plpgsql IMMUTABLE AS $$
BEGIN
    IF current_user = 'postgres' THEN
        RAISE undefined_function;
    END IF;
    ASSERT length(value) > 3;
    RETURN true;
END $$;
CREATE TABLE words.owned (name text PRIMARY KEY CHECK (words.guarded(name)));
GRANT USAGE ON SCHEMA words TO pg_monitor;
ALTER TABLE words.owned OWNER TO pg_monitor;
