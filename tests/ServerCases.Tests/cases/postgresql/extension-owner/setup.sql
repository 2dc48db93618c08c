-- pg_dump and pg_upgrade give every extension to the role that runs them.
CREATE ROLE extension_owner SUPERUSER;
SET ROLE extension_owner;
CREATE EXTENSION tablefunc;
RESET ROLE;
ALTER ROLE extension_owner NOSUPERUSER;
