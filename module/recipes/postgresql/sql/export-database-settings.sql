-- Prints the statements that give :copy exactly the settings of this database.
\ir assignment.sql
SELECT format('ALTER DATABASE %I RESET ALL;', :'copy');
SELECT format('ALTER %s DATABASE %I SET %s;', 'ROLE ' || nullif(setrole, 0)::regrole || ' IN', :'copy', assignment)
FROM pg_temp.assignments JOIN pg_database d ON d.oid = setdatabase WHERE datname = current_database();
