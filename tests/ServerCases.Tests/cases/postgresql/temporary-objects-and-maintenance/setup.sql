CREATE ROLE visitor;
CREATE TABLE maintained (id int PRIMARY KEY);
INSERT INTO maintained VALUES (1);
