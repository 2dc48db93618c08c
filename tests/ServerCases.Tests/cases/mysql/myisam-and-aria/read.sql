SELECT * FROM search ORDER BY page;
SELECT * FROM notes ORDER BY id;
SELECT page FROM search WHERE MATCH (words) AGAINST ('number70');
SHOW CREATE TABLE search;
SHOW CREATE TABLE notes;
