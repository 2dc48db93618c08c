CREATE TABLE history (id int PRIMARY KEY, saved pg_database[]);
