TABLE events ORDER BY n;
