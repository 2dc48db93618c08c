CREATE TABLE documents (id serial PRIMARY KEY, body xml);
\ir during.sql
