CREATE TABLE events ();
CREATE TABLE audit AS SELECT 'events'::regclass::oid AS subject;
