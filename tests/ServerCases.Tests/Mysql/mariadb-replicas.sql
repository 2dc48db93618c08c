-- CALL app.work prints each number that it has committed.
CREATE USER replicator IDENTIFIED BY 'replicate';
GRANT REPLICATION SLAVE ON *.* TO replicator;
CREATE DATABASE app;
USE app;
CREATE TABLE written (n int AUTO_INCREMENT KEY);
CREATE TABLE counts (id int KEY, n int) ENGINE MyISAM;
INSERT counts VALUES (1, 0);
DELIMITER //
CREATE PROCEDURE work() LOOP
    INSERT written () VALUES ();
    SELECT LAST_INSERT_ID();
    UPDATE counts SET n = n + 1;
    DO SLEEP(0.05);
END LOOP//
