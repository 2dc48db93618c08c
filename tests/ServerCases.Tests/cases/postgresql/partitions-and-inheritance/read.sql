\ir ../rows.sql
SELECT table_name, column_name, data_type, is_nullable, column_default FROM information_schema.columns
WHERE table_schema = current_schema ORDER BY 1, 2;
