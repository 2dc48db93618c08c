\ir ../rows.sql
