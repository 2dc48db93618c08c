CREATE TABLE t (a char(9), b int, PRIMARY KEY (a(5), b)) PARTITION BY KEY ();
