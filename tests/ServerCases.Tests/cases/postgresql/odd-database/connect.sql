SELECT datname AS odd FROM pg_database WHERE datname LIKE 'a=b%' \gset
\setenv PGDATABASE :odd
\setenv PGHOST :HOST
\connect -reuse-previous=off
SET default_transaction_read_only = off;
