CREATE TABLE search (page int NOT NULL UNIQUE, words mediumtext, FULLTEXT (words)) ENGINE MyISAM;
CREATE TABLE notes (id int AUTO_INCREMENT KEY, n int, KEY (n)) ENGINE Aria;
INSERT search SELECT seq, CONCAT('page number', seq) FROM seq_1_to_80;
INSERT notes SELECT seq, seq FROM seq_1_to_50;
