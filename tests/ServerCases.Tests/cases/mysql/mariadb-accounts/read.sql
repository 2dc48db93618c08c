SHOW CREATE USER 'o''@x'@'10.%';
SHOW GRANTS FOR 'o''@x'@'10.%';
SHOW GRANTS FOR reader;
