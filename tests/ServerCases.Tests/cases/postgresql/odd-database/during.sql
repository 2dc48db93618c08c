\ir connect.sql
INSERT INTO words DEFAULT VALUES;
