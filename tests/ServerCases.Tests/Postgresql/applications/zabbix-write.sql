INSERT INTO history SELECT itemid, extract(epoch FROM now()), random(), 0 FROM items LIMIT 500;
UPDATE items SET delay = md5(delay) WHERE itemid % 50 = 0;
DELETE FROM hosts WHERE hostid = (SELECT max(hostid) FROM hosts);
