SET sql_mode = 'NO_AUTO_VALUE_ON_ZERO';
CREATE DATABASE `-it ``é?` CHARACTER SET latin1;
CREATE TABLE `-it ``é?`.`a';b\` (`@c ?\` int AUTO_INCREMENT KEY) PARTITION BY KEY () PARTITIONS 2;
INSERT `-it ``é?`.`a';b\` VALUES (0), (7);
/*!80022 ALTER SCHEMA `-it ``é?` READ ONLY = 1 */;
