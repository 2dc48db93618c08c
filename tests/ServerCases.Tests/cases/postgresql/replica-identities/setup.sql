-- Each name starts with the table's relreplident.
CREATE TABLE default_identity (n int);
CREATE TABLE nothing_identity (n int);
CREATE TABLE full_identity (n int PRIMARY KEY);
CREATE TABLE index_identity (n int NOT NULL CONSTRAINT chosen UNIQUE);
ALTER TABLE nothing_identity REPLICA IDENTITY NOTHING;
ALTER TABLE full_identity REPLICA IDENTITY FULL;
ALTER TABLE index_identity REPLICA IDENTITY USING INDEX chosen;
