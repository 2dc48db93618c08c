CREATE TABLE orders (id int AUTO_INCREMENT KEY, n int);
-- A driver sends a migration as one batch, and the server then stores the semicolons.
DELIMITER //
CREATE EVENT late ON SCHEDULE AT '2037-01-01' DO DO 1;
CREATE TRIGGER fill BEFORE INSERT ON orders FOR EACH ROW SET NEW.n = 7;
CREATE FUNCTION answer() RETURNS int DETERMINISTIC RETURN 1;
DO 1//
