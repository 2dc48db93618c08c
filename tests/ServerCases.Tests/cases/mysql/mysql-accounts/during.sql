-- A replica disables the event. Enabling it must keep its definer and character set.
DROP EVENT IF EXISTS late;
SET NAMES latin1;
CREATE DEFINER = 'o''@x'@'10.%' EVENT late ON SCHEDULE AT '2037-01-01' DO SET @a = 1;
