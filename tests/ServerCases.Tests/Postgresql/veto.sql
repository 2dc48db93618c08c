-- A row in veto makes one server reject the rows of picky. That table is not replicated, so it may differ.
CREATE UNLOGGED TABLE veto (n int);
CREATE FUNCTION allowed(id int) RETURNS int IMMUTABLE LANGUAGE plpgsql
AS 'BEGIN ASSERT NOT EXISTS (TABLE public.veto), ''vetoed''; RETURN id; END';
CREATE TABLE picky (id serial PRIMARY KEY, n int GENERATED ALWAYS AS (allowed(id)) STORED);
