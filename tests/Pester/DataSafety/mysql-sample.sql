-- Objects and values that a copy could change.
SET sql_mode = 'NO_AUTO_VALUE_ON_ZERO,ALLOW_INVALID_DATES';
CREATE DATABASE `-it ``é?` CHARACTER SET latin1;
CREATE TABLE `-it ``é?`.`a';b\` (`@c ?\` int AUTO_INCREMENT KEY) PARTITION BY KEY () PARTITIONS 2;
INSERT `-it ``é?`.`a';b\` VALUES (0), (7);
ALTER SCHEMA `-it ``é?` READ ONLY = 1;
CREATE DATABASE app;
USE app;
CREATE TABLE kinds (
    f float, d double, n decimal(65, 30), u bigint unsigned, b bit(64), e enum('2', '1', ''), s set('a', 'b'), y year, day date,
    t time(6), stamp timestamp(6) NULL, l varchar(9) CHARSET latin1, w char(9) CHARSET utf16, x text, raw longblob, j json,
    g geometry SRID 4326, hidden int INVISIBLE DEFAULT (RAND() * 1000), half double AS (d / 2) STORED, FULLTEXT (x),
    qualify int CHECK (qualify > 0), KEY ((qualify + 1))
) COMMENT 'é';
INSERT kinds (f, d, n, u, b, e, s, y, day, t, stamp, l, w, x, raw, j, g) VALUES
    (1.2345678, 0.1e0 + 0.2e0, 1 / 3, ~0, ~0, '1', 'a,b', 0, '2020-02-31', '-838:00:00.5', NOW(6), x'81e9', '😀', 'a\0''\\',
        REPEAT(x'00ff', 1000000), '{"😀": [1, 1.0, 0.1, null]}', ST_GeomFromText('POINT(1 2)', 4326)),
    (3.402823466e38, 5e-324, 0, 0, 0, 'invalid', '', 2000, 0, 0, 0, '', '', '', '', 'null', NULL);
INSERT kinds () VALUES ();
ANALYZE TABLE kinds UPDATE HISTOGRAM ON u WITH 7 BUCKETS;
SET sql_mode = DEFAULT;
CREATE TABLE orders (id int AUTO_INCREMENT KEY, n int, rate float NOT NULL DEFAULT 16777215, KEY (n));
CREATE SPATIAL REFERENCE SYSTEM 70000 NAME 'it''s ours'
    DEFINITION 'GEOGCS["a",DATUM["b",SPHEROID["c",6378,298]],PRIMEM["d",0],UNIT["e",0.017],AXIS["f",NORTH],AXIS["g",EAST]]';
CREATE TABLE items (n int, FOREIGN KEY (n) REFERENCES orders (n));
CREATE TABLE audit (id int);
CREATE TABLE ticks (server text);
CREATE ROLE reader;
CREATE USER 'o''@x'@'10.%' IDENTIFIED BY 'first' DEFAULT ROLE reader REQUIRE SSL WITH MAX_USER_CONNECTIONS 3 COMMENT 'é';
ALTER USER 'o''@x'@'10.%' IDENTIFIED BY 'second' RETAIN CURRENT PASSWORD;
SET PERSIST partial_revokes = ON, long_query_time = 1.5, time_zone = '+02:00';
SET PERSIST_ONLY innodb_ft_min_token_size = 2;
INSTALL COMPONENT 'file://component_validate_password';
SET PERSIST validate_password.policy = LOW;
GRANT SELECT, BACKUP_ADMIN ON *.* TO reader;
REVOKE SELECT ON mysql.* FROM reader;
GRANT UPDATE (n) ON orders TO reader;
CREATE DEFINER = reader VIEW z AS SELECT id, 'é' word FROM orders;
CREATE VIEW a AS SELECT * FROM z;
CREATE FUNCTION twice(n int) RETURNS int DETERMINISTIC RETURN /* é */ 2 * n;
GRANT EXECUTE ON FUNCTION twice TO reader;
CREATE TRIGGER second AFTER INSERT ON orders FOR EACH ROW INSERT audit VALUES (NEW.id);
CREATE TRIGGER first AFTER INSERT ON orders FOR EACH ROW PRECEDES second SET @seen = 1;
CREATE EVENT tick ON SCHEDULE EVERY 1 SECOND DO INSERT ticks VALUES (LEFT(@@version, 3));
INSERT orders (n) VALUES (1), (2), (3);
DELETE FROM orders WHERE n = 3;
