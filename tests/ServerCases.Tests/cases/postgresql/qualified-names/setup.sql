-- Expressions whose functions only look as if they needed a search path, or have their own.
CREATE EXTENSION unaccent;
CREATE FUNCTION plain(value text) RETURNS text LANGUAGE plpgsql IMMUTABLE SET search_path FROM CURRENT
AS $$BEGIN RETURN unaccent(value); END$$;
CREATE FUNCTION qualified(unaccent text) RETURNS text LANGUAGE plpgsql IMMUTABLE AS $$
BEGIN
    -- Not unaccent(value).
    RETURN lower(qualified_names.unaccent('qualified_names.unaccent', unaccent)) || 'unaccent()';
END $$;
CREATE DOMAIN slug AS text CHECK (plain(VALUE) = VALUE);
CREATE TABLE words (
    name text PRIMARY KEY, slug slug DEFAULT 'a', plain text GENERATED ALWAYS AS (plain(name)) STORED,
    qualified text GENERATED ALWAYS AS (qualified(name)) STORED);
CREATE INDEX ON words (plain(name));
INSERT INTO words VALUES ('a');
