-- The workload's role, database and tables.
\getenv password PGPASSWORD
CREATE ROLE shop LOGIN PASSWORD :'password';
CREATE DATABASE shop OWNER shop;
\connect shop
SET ROLE shop;
CREATE TABLE registers (key text PRIMARY KEY, value int NOT NULL);
CREATE TABLE lists (id serial PRIMARY KEY, key text NOT NULL, value int NOT NULL);
-- No primary key, so the recipe has to give it a replica identity.
CREATE TABLE locks (key text UNIQUE, owner text NOT NULL);
CREATE TABLE samples (id bigint PRIMARY KEY, body text NOT NULL);
