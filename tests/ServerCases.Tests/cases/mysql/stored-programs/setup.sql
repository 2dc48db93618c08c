CREATE TABLE orders (id int AUTO_INCREMENT KEY);
CREATE TABLE audit (id int KEY, seen int);
CREATE FUNCTION twice(n int) RETURNS varchar(9) DETERMINISTIC RETURN /* é */ 2 * n;
CREATE VIEW z AS SELECT id, twice(id) doubled, 'é' word FROM orders;
CREATE VIEW a AS SELECT * FROM z;
CREATE TRIGGER second AFTER INSERT ON orders FOR EACH ROW INSERT audit VALUES (NEW.id, @seen);
CREATE TRIGGER first AFTER INSERT ON orders FOR EACH ROW PRECEDES second SET @seen = NEW.id;
CREATE EVENT late ON SCHEDULE AT '2037-01-01' DO INSERT audit VALUES (-1, 0);
INSERT orders () VALUES (), ();
