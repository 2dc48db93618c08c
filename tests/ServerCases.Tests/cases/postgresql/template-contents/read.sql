\connect template1
TABLE seeded;
