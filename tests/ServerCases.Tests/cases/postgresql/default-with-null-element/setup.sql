-- With this setting, pg_upgrade would restore the default as a string, also for the existing row.
CREATE TABLE tagged (id serial PRIMARY KEY);
INSERT INTO tagged DEFAULT VALUES;
ALTER TABLE tagged ADD tags text[] DEFAULT '{NULL}';
ALTER DATABASE postgres SET array_nulls = off;
