CREATE TABLE deferred (id int PRIMARY KEY DEFERRABLE, name text);
INSERT INTO deferred VALUES (1, 'a'), (2, 'b');
