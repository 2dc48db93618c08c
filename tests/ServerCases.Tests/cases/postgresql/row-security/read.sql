\ir ../rows.sql
SET ROLE shop;
SELECT id FROM orders;
