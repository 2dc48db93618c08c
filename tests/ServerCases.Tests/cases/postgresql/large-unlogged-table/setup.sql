CREATE UNLOGGED TABLE big AS SELECT repeat('x', 1000) FROM generate_series(1, 20000);
