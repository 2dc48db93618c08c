CREATE TABLE prices (id int KEY, n int, KEY (n)) WITH SYSTEM VERSIONING;
CREATE TABLE periods (id int KEY, n int, s timestamp(6) AS ROW START, e timestamp(6) AS ROW END, PERIOD FOR SYSTEM_TIME (s, e))
    WITH SYSTEM VERSIONING;
SET timestamp = 1700000000.5;
INSERT prices VALUES (1, 1), (2, 2);
INSERT periods (id, n) VALUES (1, 1), (2, 2);
SET timestamp = 1700000001.5;
UPDATE prices, periods SET prices.n = 7, periods.n = 7 WHERE prices.id = 1 AND periods.id = 1;
