-- The server drops a line break whenever it prints such a document.
INSERT INTO documents (body) VALUES (E'<?xml version="1.0"?>\n\n<a/>');
