CREATE TABLE due (at timestamptz CONSTRAINT later CHECK (at >= now()));
INSERT INTO due VALUES (now());
