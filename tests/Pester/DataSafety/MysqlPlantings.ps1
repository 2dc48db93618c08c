# Seeded differences between two MySQL servers, and a write load that makes none.

# Returns a seed's table, and one statement that changes, deletes or adds a row of it.
function New-Planting([int] $Seed) {
    $random = [Random]::new($Seed)
    $rows = $Seed % 5 ? $random.Next(1, 50) : 25000
    # A key's columns, their values for row i, and the index.
    $keys = @(
        @('k int', 'i - 20', ', PRIMARY KEY (k)'),
        @('k bigint unsigned, l varchar(9) CHARSET latin1', "~0 - i % 3, CONCAT(_latin1 x'e9', i)", ', PRIMARY KEY (k, l)'),
        @('k binary(17)', 'UNHEX(MD5(i))', ', PRIMARY KEY (k)'),
        @('k datetime(3), l enum("b", "a")', "'2020-01-01' + INTERVAL i * 1.001 SECOND, 1 + i % 2", ', PRIMARY KEY (k, l)'),
        @('k decimal(14, 3) NOT NULL', '(i - 20) / 8', ', UNIQUE (k)'),
        @('k char(80) COLLATE utf8mb4_bin', "CONCAT(_utf8mb4 x'f09f9880', i)", ', PRIMARY KEY (k DESC)'),
        @('k text', 'CONCAT(i, REPEAT("x", 30))', ', PRIMARY KEY (k(12))'),
        @('k int', 'i % 7', '')
    )
    $columns, $values, $index = $keys[$random.Next($keys.Count)]
    $table, $row = "plant.s$Seed", $random.Next(1, $rows + 1)
    $insert = "INSERT $table WITH RECURSIVE n (i) AS (SELECT {0} UNION ALL SELECT i + 1 FROM n WHERE i < {1}) SELECT $values, i,
        1.2345678, 0.1e0, x'00ff', JSON_ARRAY(i, 1), POINT(i, 1), 'a', '', NULL FROM n;"
    $changes = 'f = 1.2345679', 'd = 0.10000000000000002e0', "b = x'00ff00'", 'j = JSON_ARRAY(i, 2)',
        'g = POINT(i, 1.0000000000000002e0)', "s = 'A'", "s = 'a '", "s = '', t = 'a'", 't = NULL', "t = NULL, u = ''"
    [pscustomobject]@{
        Seed   = $Seed
        Table  = $table
        Create = "SET cte_max_recursion_depth = 99999; CREATE TABLE $table ($columns, i int, f float, d double, b blob, j json,
            g geometry, s varchar(9), t varchar(9), u varchar(9), KEY (i)$index); $($insert -f 1, $rows)"
        Plant  = switch ($random.Next(3)) {
            0 { "UPDATE $table SET $($changes[$random.Next($changes.Count)]) WHERE i = $row;" }
            1 { "DELETE FROM $table WHERE i = $row;" }
            2 { $insert -f ($rows + 1), ($rows + 1) }
        }
        Read   = "SELECT $Seed, COUNT(*) FROM $table; SELECT $Seed, i, f + 0e0, d, HEX(b), j, HEX(g), HEX(s), t, u FROM $table
            WHERE i IN ($row, $rows + 1);"
    }
}

# Returns the SQL for the target and for the source. With -Skipped, the target takes the source's transaction for applied, as a
# fault of replication would. Otherwise a client writes to the target.
function Get-PlantingSql([string] $Statements, [switch] $Skipped) {
    $open, $close = 'SET GLOBAL super_read_only = OFF;', 'SET GLOBAL super_read_only = ON;'
    if (-not $Skipped) { return "$open SET sql_log_bin = 0; $Statements $close", '' }
    $begin = "SET gtid_next = '$(New-Guid):1'; BEGIN;"
    "$open $begin COMMIT; SET gtid_next = AUTOMATIC; $close", "$begin $Statements COMMIT;"
}

# CALL busy.run() writes to hot rows, keys, a table without a key and through foreign keys, rolls back, and changes the schema.
$busySchema = @'
CREATE SCHEMA busy; USE busy;
CREATE TABLE hot (id int KEY, n int, KEY (n)); INSERT hot VALUES (1, 0), (2, 0);
CREATE TABLE log (at datetime(6), note text); CREATE TABLE amounts (f float); CREATE TABLE scratch (id int AUTO_INCREMENT KEY);
CREATE TABLE parents (id int AUTO_INCREMENT KEY, name varchar(40) UNIQUE, rate float NOT NULL DEFAULT 1.2345678);
CREATE TABLE children (id serial, name varchar(40),
    FOREIGN KEY (name) REFERENCES parents (name) ON DELETE CASCADE ON UPDATE CASCADE);
DELIMITER //
CREATE PROCEDURE run() LOOP
    BEGIN
        DECLARE name varchar(40) DEFAULT UUID();
        START TRANSACTION;
        UPDATE hot SET n = n + 1 WHERE id = 1 + (RAND() < 0.5);
        INSERT log VALUES (NOW(6), name); INSERT amounts VALUES (RAND()); INSERT scratch () VALUES ();
        INSERT parents (name) VALUES (name); INSERT children (name) VALUES (name), (name);
        UPDATE parents p SET p.name = UUID() WHERE id + 20 = LAST_INSERT_ID() DIV 2;
        IF (SELECT COUNT(*) FROM parents) > 100 THEN
            DELETE FROM parents ORDER BY id LIMIT 1; DELETE FROM log LIMIT 1; DELETE FROM amounts LIMIT 1;
        END IF;
        IF RAND() < 0.1 THEN ROLLBACK; ELSE COMMIT; END IF;
        IF RAND() < 0.005 THEN TRUNCATE scratch; END IF;
        DO SLEEP(0.02);
    END;
END LOOP//
'@
