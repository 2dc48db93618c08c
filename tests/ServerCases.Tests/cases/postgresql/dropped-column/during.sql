UPDATE events SET body = body || '+' WHERE n % 10 = 1;
DELETE FROM events WHERE n = (SELECT max(n) FROM events);
