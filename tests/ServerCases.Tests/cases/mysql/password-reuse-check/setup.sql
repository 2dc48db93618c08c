-- At each start, the recipe gives its account the same password again.
INSTALL SONAME 'password_reuse_check';
