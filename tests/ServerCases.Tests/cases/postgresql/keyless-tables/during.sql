DELETE FROM twins WHERE ctid = (SELECT min(ctid) FROM twins);
UPDATE twins SET n = n + 1;
UPDATE documents SET n = n + 1;
UPDATE computed SET n = n + 1;
TRUNCATE emptied;
INSERT INTO emptied SELECT n / 7.0 FROM computed;
INSERT INTO no_columns DEFAULT VALUES;
