-- CALL app.work writes to every kind of table.
CREATE DATABASE app;
USE app;
CREATE SEQUENCE cached;
CREATE SEQUENCE numbers NOCACHE;
CREATE TABLE orders (id int AUTO_INCREMENT KEY, f float);
CREATE TABLE audit (id int);
CREATE TABLE tokens (id int KEY, token binary(3) NOT NULL DEFAULT '');
CREATE TABLE tickets (id int DEFAULT NEXTVAL(numbers) KEY);
CREATE TABLE prices (id int KEY, n int) WITH SYSTEM VERSIONING;
CREATE TABLE search (page int NOT NULL UNIQUE, words mediumtext, FULLTEXT (words)) ENGINE MyISAM;
CREATE TABLE notes (id int AUTO_INCREMENT KEY, n int, KEY (n)) ENGINE Aria;
CREATE TABLE sessions (id int KEY, n int, KEY (n)) ENGINE MEMORY;
CREATE TRIGGER log AFTER INSERT ON orders FOR EACH ROW INSERT audit VALUES (NEW.id);
INSERT orders (f) VALUES (1.2345678), (0);
INSERT prices VALUES (1, 1);
UPDATE prices SET n = 7;
INSERT search SELECT seq, CONCAT('page number', seq) FROM seq_1_to_80;
INSERT notes SELECT seq, seq FROM seq_1_to_50;
INSERT sessions SELECT seq, seq FROM seq_1_to_50;
DELIMITER //
CREATE PROCEDURE work() FOR i IN 1 .. 1000000 DO
    START TRANSACTION;
    INSERT orders () VALUES ();
    INSERT tickets () VALUES ();
    REPLACE search VALUES (1 + RAND() * 60, UUID());
    INSERT notes (n) VALUES (NEXTVAL(cached));
    UPDATE sessions SET n = n + 1 WHERE id = 1 + i % 50;
    UPDATE mariadb_values.kinds SET hidden = hidden + 1;
    IF i % 5 THEN COMMIT; ELSE ROLLBACK; END IF;
    DO SLEEP(0.2);
END FOR//
