-- The generated column is not part of the replica identity.
CREATE TABLE published (n int PRIMARY KEY, twice int GENERATED ALWAYS AS (n * 2) STORED);
INSERT INTO published VALUES (1);
CREATE PUBLICATION harmless FOR TABLE published;
