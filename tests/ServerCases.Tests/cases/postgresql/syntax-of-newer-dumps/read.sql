\ir ../rows.sql
SELECT span(1, 2), * FROM serialized;
