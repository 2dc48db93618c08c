SELECT to_regnamespace('public') IS NULL;
