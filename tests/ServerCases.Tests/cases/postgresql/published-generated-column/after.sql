\ir during.sql
