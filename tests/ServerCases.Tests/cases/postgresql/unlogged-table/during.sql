INSERT INTO cache (body) VALUES (E'\\.\n:PORT'), (NULL), (E'\\.\n:PORT');
DELETE FROM cache WHERE id = (SELECT min(id) FROM cache);
