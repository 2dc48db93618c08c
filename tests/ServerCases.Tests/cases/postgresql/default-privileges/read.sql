SELECT has_table_privilege('default_writer', 'granted', 'SELECT');
SELECT privilege_type FROM pg_default_acl, aclexplode(defaclacl) WHERE grantee = 'default_writer'::regrole ORDER BY 1;
