-- Newer servers print these definitions with parts that older ones lack.
CREATE TYPE span AS RANGE (subtype = float8);
CREATE UNLOGGED TABLE tickets (id int GENERATED ALWAYS AS IDENTITY);
CREATE VIEW serialized AS SELECT xmlserialize(content '<a/>' AS text);
