CREATE TABLE orders (id int KEY, n int);
CREATE FUNCTION one() RETURNS int DETERMINISTIC RETURN 1;
CREATE ROLE reader;
CREATE USER 'o''@x'@'10.%' IDENTIFIED BY 'first' DEFAULT ROLE reader REQUIRE SSL WITH MAX_USER_CONNECTIONS 3 COMMENT 'é';
ALTER USER 'o''@x'@'10.%' IDENTIFIED BY 'second' RETAIN CURRENT PASSWORD;
SET PERSIST partial_revokes = ON;
GRANT SELECT, BACKUP_ADMIN ON *.* TO reader;
REVOKE SELECT ON mysql.* FROM reader;
GRANT UPDATE (n) ON orders TO reader;
GRANT EXECUTE ON FUNCTION one TO reader;
CREATE DEFINER = reader VIEW z AS SELECT id FROM orders;
-- The hashes are salted, so the control server has others.
CREATE TABLE original (hash binary(32) KEY);
INSERT original SELECT MD5(CONCAT(HEX(authentication_string), HEX(user_attributes))) FROM mysql.user WHERE user = 'o''@x';
