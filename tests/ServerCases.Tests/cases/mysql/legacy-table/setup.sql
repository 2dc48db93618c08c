-- Copies and raised counters define tables again, in another time zone and by default with innodb_strict_mode.
CREATE TABLE places (rate float NOT NULL DEFAULT 1.2345678, p point NOT NULL SRID 0, SPATIAL KEY (p));
CREATE TABLE counted (id int AUTO_INCREMENT KEY);
SET time_zone = '+08:00', innodb_strict_mode = OFF;
ALTER TABLE counted ROW_FORMAT = COMPACT, ADD since timestamp DEFAULT '2000-01-01',
    ADD (a text, b text, c text, d text, e text, f text, g text, h text, i text, j text, k text, l text);
ALTER TABLE places ROW_FORMAT = COMPACT, ADD since timestamp DEFAULT '2000-01-01', ADD at datetime DEFAULT NOW(),
    ADD (a text, b text, c text, d text, e text, f text, g text, h text, i text, j text, k text, l text);
ALTER TABLE places ALTER at DROP DEFAULT, ALTER rate SET DEFAULT 1.2345678;
INSERT places (p, at) VALUES (POINT(1, 1), NULL);
