SHOW CREATE SCHEMA `-it ``é?`;
SHOW CREATE TABLE `-it ``é?`.`a';b\`;
SELECT * FROM `-it ``é?`.`a';b\` ORDER BY 1;
