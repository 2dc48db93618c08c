SELECT rolcreaterole FROM pg_roles WHERE rolname = 'provisioner';
