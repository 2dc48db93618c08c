-- Definitions whose text changes in a dump or between the series, although their meaning does not.
CREATE SCHEMA forms; USE forms;
CREATE TABLE t (id int KEY, a int, s varchar(40), l varchar(9) CHARSET latin1, d datetime, j json, f double, FULLTEXT (s));
CREATE FUNCTION twice(n int) RETURNS varchar(9) DETERMINISTIC RETURN 2 * n;
CREATE VIEW v1 AS SELECT 1, 'é', NULL, TRUE, -1, - -a, 1e3, 1.50, x'41', 0x42, b'1', N'n', _latin1'l', 'it''s \\', a + 1 FROM t;
CREATE VIEW v2 AS SELECT id FROM t WHERE a AND NOT f AND NOT (a > 1 OR s LIKE 'a%') AND a NOT IN (1) AND a BETWEEN 1 AND 2;
CREATE VIEW v3 AS SELECT id, u.a FROM t JOIN t u USING (id) RIGHT JOIN t w USING (id), (SELECT 1) one;
CREATE VIEW v4 AS SELECT a, COUNT(*), GROUP_CONCAT(DISTINCT s ORDER BY 1) g FROM t GROUP BY 1 HAVING COUNT(*) > 1 ORDER BY 2;
CREATE VIEW v5 AS WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 3) SELECT * FROM n;
CREATE VIEW v6 AS SELECT CAST(a AS CHAR) c, CONVERT(s USING latin1) v, CONCAT(s, l, a) k, BINARY s b, l = 'é' e FROM t;
CREATE VIEW v7 AS SELECT DATE(d) x, d + INTERVAL 1 DAY y, DATEDIFF(NOW(), d) z, DATE_FORMAT(d, '%Y') q, WEEK(d) w FROM t;
CREATE VIEW v8 AS SELECT ROW_NUMBER() OVER (PARTITION BY a ORDER BY id) r, SUM(a) OVER w x FROM t WINDOW w AS (ORDER BY a);
CREATE VIEW v9 AS SELECT id FROM t WHERE a IN (SELECT a + 1 FROM t) AND NOT EXISTS (SELECT * FROM v2) AND a > ALL (SELECT 1);
CREATE VIEW v10 (x, y) AS (SELECT a, s FROM t LIMIT 1) UNION SELECT 1, 'b' ORDER BY 1;
CREATE VIEW v11 AS SELECT twice(a), CASE WHEN a THEN 'x' ELSE s END c, IF(a, 1, 2) i, NULLIF(a, 1) n, s REGEXP 'a' r FROM t;
CREATE VIEW v12 AS SELECT JSON_UNQUOTE(JSON_EXTRACT(j, '$.a')) x, MATCH (s) AGAINST ('a') m, TRIM(s) r, a MOD 2 o FROM t;
CREATE VIEW v13 AS SELECT * FROM JSON_TABLE('[1]', '$[*]' COLUMNS (n int PATH '$', s varchar(9) PATH '$')) j;
CREATE VIEW v14 AS SELECT a, SUM(f) total FROM t GROUP BY a WITH ROLLUP;
CREATE VIEW v15 AS SELECT * FROM v4 NATURAL JOIN v14 ORDER BY total;
CREATE VIEW v16 AS SELECT (SELECT MAX(a) FROM t), CONCAT('a long expression without a name, ', 'which the server must invent');
CREATE VIEW v17 AS SELECT a x, a + 1 y FROM t WHERE d > '2020-01-01' AND f = a AND TRUE GROUP BY x, y HAVING y > 1 ORDER BY x;
CREATE VIEW v18 AS SELECT table_name FROM information_schema.tables;
CREATE VIEW truth AS SELECT LOCALTIMESTAMP l, SESSION_USER() s FROM t LEFT JOIN t u ON u.a WHERE t.a;
CREATE VIEW falsehood AS SELECT a FROM t WHERE NOT a HAVING a;
-- The comparison does not know how MySQL rewords this one.
CREATE VIEW pairs AS SELECT (a, f) IN ((1, 2)) x FROM t;
CREATE TABLE computed (
    id int(5) KEY COMMENT 'é 😀', s varchar(40) DEFAULT (CONCAT('é', 'it''s')), l varchar(9) CHARSET latin1 DEFAULT 'é',
    a int DEFAULT (1 + 1), b bit(3) DEFAULT b'1', j json, e enum('é', 'b''c'), y year, z int(3) zerofill, o bool,
    x text DEFAULT ('a''b'),
    bl blob DEFAULT ('a'), u varchar(40) DEFAULT (UUID()), t timestamp(3) NULL DEFAULT NOW(3) ON UPDATE NOW(3),
    g varchar(60) AS (CONCAT(s, ' ', l)), h int AS (IF(a, -1, NOT a)) STORED, c char(9) AS (CAST(a AS CHAR)),
    CHECK (s IN ('a', 'é') OR a), CONSTRAINT named CHECK (NOT a BETWEEN 7 AND 8 AND l <> 'x'), KEY (a DESC) COMMENT 'down'
) COMMENT 'é' ROW_FORMAT = DYNAMIC STATS_PERSISTENT = 1 MAX_ROWS = 9;
CREATE TABLE ranges (d date, n int) PARTITION BY RANGE (YEAR(d)) SUBPARTITION BY HASH (n DIV 2) SUBPARTITIONS 2
    (PARTITION old VALUES LESS THAN (2000 + 1) COMMENT 'old', PARTITION rest VALUES LESS THAN MAXVALUE);
CREATE TABLE lists (s char(2), d date) PARTITION BY LIST COLUMNS (s, d) (PARTITION p VALUES IN (('é', '2020-1-1'), (NULL, NULL)));
CREATE TABLE children (id int, FOREIGN KEY (id) REFERENCES t (id) ON DELETE RESTRICT ON UPDATE NO ACTION);
ALTER TABLE children ADD other int, ADD FOREIGN KEY (other) REFERENCES t (id) ON DELETE RESTRICT;
SET NAMES latin1;
CREATE VIEW v19 AS SELECT 'é' e, CAST(a AS CHAR) c, CONCAT(s, 'x') k FROM t;
CREATE TABLE western (s varchar(9) DEFAULT (LOWER('A')), g varchar(20) AS (CONCAT(s, 'é')), CHECK (s <> 'x'));
SET NAMES utf8mb3;
CREATE VIEW v20 AS SELECT 'é' e, CAST(a AS CHAR) c, CONCAT(s, 'x') k FROM t;
CREATE TABLE altered (s varchar(9) DEFAULT (LOWER('A')), g varchar(20) AS (CONCAT(s, 'x')), CHECK (s <> 'x'));
/*!80000 CREATE INDEX functional ON altered ((CONCAT(s, 'y'))) */;
SET NAMES utf8mb4;
ALTER TABLE altered ADD n int;
