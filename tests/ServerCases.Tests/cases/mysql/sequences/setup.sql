CREATE SEQUENCE cached;
CREATE SEQUENCE numbers NOCACHE;
CREATE TABLE tickets (id int DEFAULT NEXTVAL(numbers) KEY, n int UNIQUE);
INSERT tickets (n) VALUES (NEXTVAL(cached));
