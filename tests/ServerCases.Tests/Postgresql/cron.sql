-- Each run leaves a line in its version's state folder, which a read-only server would not prevent.
CREATE EXTENSION pg_cron;
CREATE TABLE ticks (minute timestamptz);
SELECT cron.schedule('start', '@reboot', $$COPY (SELECT 'start') TO PROGRAM 'cat >>/var/lib/postgresql/runs'$$);
SELECT cron.schedule('tick', '* * * * *', $$COPY (SELECT 'tick') TO PROGRAM 'cat >>/var/lib/postgresql/runs';
    INSERT INTO ticks VALUES (date_trunc('minute', now()))$$);
SELECT cron.schedule('long', '@reboot', 'SELECT pg_sleep(3600)');
