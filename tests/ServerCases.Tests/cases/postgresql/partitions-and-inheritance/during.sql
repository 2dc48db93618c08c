INSERT INTO events (kind) VALUES (0), (1);
UPDATE events SET kind = 1 - kind;
UPDATE parent SET d = d + 1;
