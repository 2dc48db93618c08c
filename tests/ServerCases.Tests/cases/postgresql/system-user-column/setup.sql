CREATE TABLE notes ("system_user" text);
CREATE POLICY own ON notes USING ("system_user" IS NULL);
