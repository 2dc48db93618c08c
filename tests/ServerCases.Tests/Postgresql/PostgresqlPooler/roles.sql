-- The roles that the rules of PostgresqlPoolerTests name. All have the superuser's password.
\getenv password POSTGRES_PASSWORD
CREATE ROLE blocked;
CREATE ROLE shop LOGIN PASSWORD :'password';
CREATE ROLE member LOGIN PASSWORD :'password';
CREATE ROLE directory LOGIN PASSWORD :'password';
CREATE ROLE "a ""b" LOGIN PASSWORD :'password';
CREATE ROLE expired LOGIN PASSWORD :'password' VALID UNTIL '2001-01-01';
CREATE DATABASE shop OWNER shop;
