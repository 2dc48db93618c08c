SELECT * FROM a ORDER BY id;
SELECT * FROM audit ORDER BY id;
SHOW CREATE VIEW z;
SHOW CREATE FUNCTION twice;
SHOW CREATE EVENT late;
SELECT trigger_name, action_order FROM information_schema.triggers WHERE trigger_schema = DATABASE() ORDER BY 1;
