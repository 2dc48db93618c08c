-- What the check asks of a server without the recipe, and tables with a foreign key.
\getenv password POSTGRES_PASSWORD
ALTER SYSTEM SET wal_level = logical;
ALTER ROLE postgres PASSWORD :'password';
CREATE TABLE kinds (kind int PRIMARY KEY);
CREATE TABLE steps (name text, kind int DEFAULT 1 REFERENCES kinds);
INSERT INTO kinds VALUES (1);
INSERT INTO steps VALUES ('before');
