CREATE TABLE articles (id int PRIMARY KEY);
CREATE TABLE shelves (id int PRIMARY KEY) PARTITION BY HASH (id);
CREATE TABLE shelves_0 PARTITION OF shelves FOR VALUES WITH (MODULUS 1, REMAINDER 0);
CREATE TABLE orphans (article int REFERENCES articles, shelf int REFERENCES shelves, unchecked int);
ALTER TABLE orphans ADD FOREIGN KEY (unchecked) REFERENCES articles NOT VALID;
SET session_replication_role = replica;
INSERT INTO orphans VALUES (7, 7, 7);
