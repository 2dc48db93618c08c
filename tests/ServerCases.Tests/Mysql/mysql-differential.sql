-- What the control server of a batch cannot mirror: an event that runs, and variables that a restart changes.
CREATE DATABASE app;
USE app;
CREATE TABLE orders (id int AUTO_INCREMENT KEY, note text, FULLTEXT (note));
CREATE TABLE audit (id int);
CREATE TABLE ticks (server text);
INSERT orders () VALUES ();
SET PERSIST long_query_time = 1.5;
SET PERSIST_ONLY innodb_ft_min_token_size = 2;
CREATE EVENT tick ON SCHEDULE EVERY 1 SECOND DO INSERT ticks VALUES (LEFT(@@version, 3));
