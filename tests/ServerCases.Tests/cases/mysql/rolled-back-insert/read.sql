SHOW CREATE TABLE orders;
SELECT id, n, rate + 0e0, DEFAULT(rate) + 0e0 FROM orders ORDER BY id;
