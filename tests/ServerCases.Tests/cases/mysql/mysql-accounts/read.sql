SELECT plugin, ssl_type, max_user_connections, user_attributes->>'$.metadata' FROM mysql.user WHERE user = 'o''@x';
SELECT user FROM mysql.user JOIN original ON hash = MD5(CONCAT(HEX(authentication_string), HEX(user_attributes)));
SELECT * FROM mysql.default_roles WHERE user = 'o''@x';
SHOW GRANTS FOR 'o''@x'@'10.%' USING reader;
SHOW CREATE VIEW z;
SELECT definer, status, character_set_client, collation_connection FROM information_schema.events WHERE event_schema = DATABASE();
