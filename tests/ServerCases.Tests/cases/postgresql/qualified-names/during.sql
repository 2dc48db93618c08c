INSERT INTO words SELECT chr(233) || count(*) FROM words;
