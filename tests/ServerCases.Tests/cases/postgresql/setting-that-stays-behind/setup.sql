ALTER SYSTEM SET bonjour_name = 'db';
