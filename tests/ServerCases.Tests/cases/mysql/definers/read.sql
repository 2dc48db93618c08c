SELECT * FROM user2, role2;
SELECT table_name, definer FROM information_schema.views WHERE table_schema = DATABASE() ORDER BY 1;
SELECT trigger_name, definer FROM information_schema.triggers WHERE trigger_schema = DATABASE() ORDER BY 1;
SELECT routine_name, definer FROM information_schema.routines WHERE routine_schema = DATABASE() ORDER BY 1;
SELECT event_name, definer, status FROM information_schema.events WHERE event_schema = DATABASE() ORDER BY 1;
SELECT user, select_priv, execute_priv FROM mysql.user WHERE user IN ('author', 'authors', 'departed', 'demoted') ORDER BY 1;
