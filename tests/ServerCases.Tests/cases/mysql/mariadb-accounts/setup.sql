CREATE TABLE orders (id int KEY, n int);
CREATE FUNCTION one() RETURNS int DETERMINISTIC RETURN 1;
CREATE ROLE reader;
CREATE USER 'o''@x'@'10.%' IDENTIFIED VIA mysql_native_password USING PASSWORD('a') OR unix_socket WITH MAX_USER_CONNECTIONS 3;
GRANT reader TO 'o''@x'@'10.%';
SET DEFAULT ROLE reader FOR 'o''@x'@'10.%';
GRANT SELECT, UPDATE (n) ON orders TO reader;
GRANT EXECUTE ON FUNCTION one TO reader;
