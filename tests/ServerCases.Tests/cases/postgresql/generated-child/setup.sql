CREATE TABLE parent (n int, twice int);
CREATE TABLE child (n int, twice int GENERATED ALWAYS AS (2 * n) STORED);
ALTER TABLE child INHERIT parent;
