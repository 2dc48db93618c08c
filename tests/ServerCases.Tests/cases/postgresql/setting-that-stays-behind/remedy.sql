ALTER SYSTEM RESET bonjour_name;
