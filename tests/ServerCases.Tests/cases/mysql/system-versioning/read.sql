SELECT *, row_start, row_end FROM prices FOR SYSTEM_TIME ALL ORDER BY id, row_start;
SELECT * FROM periods FOR SYSTEM_TIME ALL ORDER BY id, s;
