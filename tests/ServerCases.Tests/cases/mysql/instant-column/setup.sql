CREATE TABLE orders (id int KEY);
INSERT orders VALUES (1);
ALTER TABLE orders ADD n int DEFAULT 7;
