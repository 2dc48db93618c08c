\ir ../rows.sql
SELECT conname FROM pg_constraint WHERE conrelid = 'orphans'::regclass AND NOT convalidated;
