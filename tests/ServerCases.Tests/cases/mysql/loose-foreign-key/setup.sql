CREATE TABLE orders (id int KEY, n int, KEY (n));
CREATE TABLE items (n int, FOREIGN KEY (n) REFERENCES orders (n));
