SELECT 1700000000.5 + SUM(n) INTO @later FROM prices;
SET timestamp = @later;
UPDATE prices SET n = n + 1;
