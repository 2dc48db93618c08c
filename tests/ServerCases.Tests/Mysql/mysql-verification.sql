-- Only a clone can take app.exact and the views.
CREATE SCHEMA app;
USE app;
CREATE TABLE exact (e enum(x'F09F918D', 'no'), j json);
INSERT exact VALUES (1, JSON_ARRAY(NOW(), 1.50, 90.57697559760601e0));
CREATE TABLE gone (n int);
CREATE VIEW broken AS TABLE gone;
DROP TABLE gone;
CREATE USER gone, reader;
GRANT ALL ON app.* TO gone;
CREATE DEFINER = gone FUNCTION f() RETURNS int DETERMINISTIC RETURN 1;
CREATE DEFINER = gone VIEW orphan AS SELECT f();
DROP USER gone;

-- CALL busy.run() writes to hot rows, keys, a table without a key and through foreign keys, rolls back, and changes the schema.
CREATE SCHEMA busy; USE busy;
CREATE TABLE hot (id int KEY, n int, KEY (n)); INSERT hot VALUES (1, 0), (2, 0);
CREATE TABLE log (at datetime(6), note text); CREATE TABLE amounts (f float); CREATE TABLE scratch (id int AUTO_INCREMENT KEY);
CREATE TABLE parents (id int AUTO_INCREMENT KEY, name varchar(40) UNIQUE, rate float NOT NULL DEFAULT 1.2345678);
CREATE TABLE children (id serial, name varchar(40),
    FOREIGN KEY (name) REFERENCES parents (name) ON DELETE CASCADE ON UPDATE CASCADE);
DELIMITER //
CREATE PROCEDURE run() LOOP
    BEGIN
        DECLARE name varchar(40) DEFAULT UUID();
        START TRANSACTION;
        UPDATE hot SET n = n + 1 WHERE id = 1 + (RAND() < 0.5);
        INSERT log VALUES (NOW(6), name); INSERT amounts VALUES (RAND()); INSERT scratch () VALUES ();
        INSERT parents (name) VALUES (name); INSERT children (name) VALUES (name), (name);
        UPDATE parents p SET p.name = UUID() WHERE id + 20 = LAST_INSERT_ID() DIV 2;
        IF (SELECT COUNT(*) FROM parents) > 100 THEN
            DELETE FROM parents ORDER BY id LIMIT 1; DELETE FROM log LIMIT 1; DELETE FROM amounts LIMIT 1;
        END IF;
        IF RAND() < 0.1 THEN ROLLBACK; ELSE COMMIT; END IF;
        IF RAND() < 0.005 THEN TRUNCATE scratch; END IF;
        DO SLEEP(0.02);
    END;
END LOOP//
