SET sql_mode = 'ALLOW_INVALID_DATES';
CREATE TABLE kinds (
    id int AUTO_INCREMENT KEY, f float, d double, n decimal(65, 30), b bit(64), e enum('2', '1', ''), y year, day date, t time(6),
    stamp timestamp(6) NULL, l varchar(9) CHARSET latin1, x text, raw longblob, j json, g geometry, u uuid, ip inet6,
    z text COMPRESSED, hidden int INVISIBLE DEFAULT (RAND() * 1000), half double AS (d / 2) STORED, v int AS (id + 1) VIRTUAL,
    FULLTEXT (x), UNIQUE (raw)
) COMMENT 'é';
INSERT kinds (f, d, n, b, e, y, day, t, stamp, l, x, raw, j, g, u, ip, z) VALUES
    (1.2345678, 0.1e0 + 0.2e0, 1 / 3, ~0, '1', 0, '2020-02-31', '-838:00:00.5', '2024-03-30 02:30:00.123456', x'81e9',
        'a\0''\\', REPEAT(x'00ff', 100), '{"😀": [1, 1.0]}', POINT(1, 2), '123e4567-e89b-12d3-a456-426655440000', '::1',
        REPEAT('z', 500));
INSERT kinds () VALUES ();
UPDATE kinds SET hidden = 7;
