SELECT *, f + 0e0, e + 0, hidden FROM kinds;
SHOW FULL COLUMNS FROM kinds;
SELECT column_name FROM information_schema.column_statistics WHERE schema_name = DATABASE();
