SET sql_mode = 'ALLOW_INVALID_DATES';
CREATE TABLE kinds (
    f float, d double, n decimal(65, 30), u bigint unsigned, b bit(64), e enum('2', '1', ''), s set('a', 'b'), y year, day date,
    t time(6), stamp timestamp(6) NULL, l varchar(9) CHARSET latin1, w char(9) CHARSET utf16, x text, raw longblob, j json,
    g geometry SRID 4326, hidden int INVISIBLE DEFAULT (RAND() * 1000), half double AS (d / 2) STORED, FULLTEXT (x),
    qualify int CHECK (qualify > 0), KEY ((qualify + 1))
) COMMENT 'é';
INSERT kinds (f, d, n, u, b, e, s, y, day, t, stamp, l, w, x, raw, j, g) VALUES
    (1.2345678, 0.1e0 + 0.2e0, 1 / 3, ~0, ~0, '1', 'a,b', 0, '2020-02-31', '-838:00:00.5', '2024-03-31 02:30:00.123456', x'81e9',
        '😀', 'a\0''\\', REPEAT(x'00ff', 1000000), '{"😀": [1, 1.0, 0.1, null]}', ST_GeomFromText('POINT(1 2)', 4326)),
    (3.402823466e38, 5e-324, 0, 0, 0, 'invalid', '', 2000, 0, 0, 0, '', '', '', '', 'null', NULL);
INSERT kinds () VALUES ();
UPDATE kinds SET hidden = 7;
ANALYZE TABLE kinds UPDATE HISTOGRAM ON u WITH 7 BUCKETS;
