\ir connect.sql
\encoding UTF8
\ir ../rows.sql
