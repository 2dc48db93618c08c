CREATE COLLATION caseless (provider = icu, locale = 'und-u-ks-level2', deterministic = false);
CREATE TABLE authors (name text COLLATE caseless PRIMARY KEY);
CREATE TABLE posts (id int PRIMARY KEY, author text REFERENCES authors);
