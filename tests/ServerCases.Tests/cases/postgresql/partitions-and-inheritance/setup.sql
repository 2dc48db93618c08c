CREATE TABLE events (id serial, kind int NOT NULL) PARTITION BY LIST (kind);
CREATE TABLE events_0 PARTITION OF events FOR VALUES IN (0);
CREATE TABLE events_other PARTITION OF events DEFAULT;
CREATE TABLE parent (a int, b int, d int);
CREATE TABLE child (c text) INHERITS (parent);
ALTER TABLE child ALTER a SET NOT NULL, ALTER b SET NOT NULL;
INSERT INTO child VALUES (1, 2, 3, 'four');
