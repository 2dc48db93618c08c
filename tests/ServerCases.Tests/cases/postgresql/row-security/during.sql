SET synchronous_commit = off;
UPDATE orders SET price = price + 1;
INSERT INTO orders (price) VALUES (1 / 7.0);
