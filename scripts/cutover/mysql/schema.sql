-- The workload's database and tables.
CREATE DATABASE shop;
GRANT ALL ON shop.* TO shop;
USE shop;
CREATE TABLE registers (name varchar(100) PRIMARY KEY, value int NOT NULL);
CREATE TABLE lists (id serial, name varchar(100) NOT NULL, value int NOT NULL, KEY (name));
CREATE TABLE locks (name varchar(100) UNIQUE, owner text NOT NULL);
CREATE TABLE samples (id bigint PRIMARY KEY, body blob NOT NULL);
