-- The type json has no equality, so only the key identifies a row.
CREATE TABLE captured (id int PRIMARY KEY, body json);
ALTER TABLE captured REPLICA IDENTITY FULL;
INSERT INTO captured VALUES (1, '[1]');
