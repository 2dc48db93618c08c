SELECT @@time_zone, @@validate_password.policy;
TABLE performance_schema.persisted_variables ORDER BY 1;
