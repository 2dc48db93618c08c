CREATE SCHEMA partman;
CREATE EXTENSION pg_partman SCHEMA partman;
CREATE EXTENSION pgq;
CREATE EXTENSION periods CASCADE;
CREATE EXTENSION unit;
CREATE EXTENSION pointcloud;
CREATE EXTENSION pg_track_settings;

CREATE TABLE readings (id int NOT NULL, amount unit) PARTITION BY RANGE (id);
SELECT partman.create_parent('public.readings', 'id', 'native', '10');
SELECT pgq.create_queue('jobs'), pgq.register_consumer('jobs', 'worker');
CREATE TABLE prices (id int PRIMARY KEY, since date NOT NULL, until date NOT NULL);
SELECT periods.add_period('prices', 'validity', 'since', 'until');
INSERT INTO unit_units (name, unit) VALUES ('stride', '2 m');

CREATE PROCEDURE write() LANGUAGE sql AS $$
    INSERT INTO readings VALUES (1, '3 stride');
    UPDATE partman.part_config SET premake = premake + 1;
    UPDATE unit_prefixes SET definition = definition || '!' WHERE prefix = 'kilo';
    INSERT INTO pointcloud_formats (pcid, srid) SELECT count(*) + 1, 4326 FROM pointcloud_formats;
    SELECT pgq.insert_event('jobs', 'mail', 'hello');
    -- It fails if transaction ids have gone backwards.
    SELECT pgq.force_tick('jobs'), pgq.ticker('jobs');
    SELECT pg_track_settings_snapshot();
$$;
