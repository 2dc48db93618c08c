CREATE EXTENSION unaccent;
CREATE FUNCTION plain(value text) RETURNS text LANGUAGE plpgsql IMMUTABLE AS $$BEGIN RETURN unaccent(value); END$$;
CREATE FUNCTION rare(value text) RETURNS text LANGUAGE plpgsql IMMUTABLE AS $$
BEGIN
    RETURN CASE WHEN value = 'rare' THEN unqualified_names.plain(value) ELSE value END;
END $$;
CREATE FUNCTION literal(value text) RETURNS text LANGUAGE plpgsql IMMUTABLE STRICT AS $$
BEGIN
    RETURN unqualified_names.unaccent('unaccent', value);
END $$;
CREATE DOMAIN slug AS text CHECK (plain(VALUE) = VALUE);

CREATE TABLE generated (name text PRIMARY KEY, plain text GENERATED ALWAYS AS (plain(name)) STORED);
CREATE TABLE indexed (name text PRIMARY KEY);
CREATE INDEX by_rare ON indexed (rare(name));
CREATE TABLE checked (name text PRIMARY KEY CONSTRAINT short CHECK (length(literal(name)) < 99), slug slug);
