-- Only the source's counter advances. Raising the target's must not round the FLOAT default.
CREATE TABLE orders (id int AUTO_INCREMENT KEY, n int, rate float NOT NULL DEFAULT 16777215, KEY (n));
INSERT orders (n) VALUES (1), (2), (3);
DELETE FROM orders WHERE n = 3;
