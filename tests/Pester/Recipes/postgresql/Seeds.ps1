# Generates the SQL of the differential test. A seed fixes a schema, its owner's settings and its writes. Twenty consecutive
# seeds share a database and its settings, and a hundred the server's.

# The literals mean the same under all settings. Many are equal without being identical.
$seedTypes = [ordered]@{
    'int'           = '1', '2', '-2147483648'
    'text'          = "'NULL'", "E'a\\b\n\\.'", "''", 'chr(8364)'
    'numeric'       = '1.0', '1.00', '1', "'NaN'"
    'numeric(6, 2)' = '1', '2.5'
    'float8'        = "'0'", "'-0'", "'0.1234567890123456'", "'Infinity'"
    'float4[]'      = "ARRAY['0', NULL]", "ARRAY['-0', NULL]", "ARRAY['1.2345678']"
    'interval'      = "'P1D'", "'PT24H'", "'P-1DT2H'", "'P-1Y-2M3DT-4H'"
    'citext'        = "'Bob'", "'bob'", "'BOB'"
    'citext[]'      = "ARRAY['Bob']", "ARRAY['bob']"
    'text[]'        = 'ARRAY[NULL]', "ARRAY['NULL']", "ARRAY['a', NULL, '']"
    'bpchar'        = "'a'", "'a  '"
    'jsonb'         = "'[1.0]'", "'[1.00]'", "'null'"
    'json'          = "'[1,  2]'", "'[1,2]'"
    'xml'           = "xmlparse(content 'a<b/>')", "xmlparse(content '<a/>')"
    'bytea'         = "decode('005c27ff', 'hex')", "''"
    'date'          = "'2026-02-01'", "'2026-01-02'", "'infinity'"
    'timestamptz'   = "'2026-03-29 01:30:00.5+00'", "'1900-01-01 00:00+05:45'"
    'money'         = '1.5', '-1000'
    'numrange'      = 'numrange(1.0, 2)', 'numrange(1.00, 2)'
    'amount'        = '1.0', '1.00'
    'pair'          = "ROW('a', 1.0)", "ROW('a', 1.00)", 'ROW(NULL, NULL)'
    'caseless'      = "'Ann'", "'ann'"
    'mood'          = "'sad'", "'glad'"
}

$seedSettings = [ordered]@{
    array_nulls = 'off', 'on'; DateStyle = 'SQL, DMY', 'German', 'Postgres, MDY'; IntervalStyle = 'sql_standard', 'iso_8601'
    TimeZone = 'Asia/Kathmandu', 'America/St_Johns'; extra_float_digits = '-3', '0'; bytea_output = 'escape', 'hex'
    xmloption = 'document', 'content'; standard_conforming_strings = 'off', 'on'; transform_null_equals = 'on', 'off'
    quote_all_identifiers = 'on', 'off'; default_transaction_isolation = 'serializable', 'repeatable read'
    client_encoding = 'LATIN9', 'WIN1252'; synchronous_commit = 'off', 'local'; default_toast_compression = 'lz4', 'pglz'
}
$persistenceSettings = [ordered]@{
    wal_compression = 'pglz', 'off'; full_page_writes = 'off', 'on'; wal_writer_delay = '2s', '5ms'
}

# Servers before 15 lack these settings or print them differently, and old builds from conda-forge lack lz4.
if ($env:VM_OLDER_POSTGRESQL -or $env:VM_NEWER_POSTGRESQL) {
    $seedSettings.Remove('default_toast_compression')
    $persistenceSettings.Remove('wal_compression')
}

function Select-Seeded([Random] $Random, [object[]] $From) { $From[$Random.Next($From.Count)] }

function Get-SeedDatabase([int] $Seed) { "d$([math]::Floor(($Seed - 1) / 20))" }

function Get-SettingSql([Random] $Random, [string] $Scope, $Choices = $seedSettings) {
    foreach ($name in $Choices.Keys) {
        if ($Random.Next(2) -eq 0) { "ALTER $Scope SET $name = '$(Select-Seeded $Random $Choices[$name])';" }
    }
}

function Get-RowSql([Random] $Random, [string[]] $Types) {
    $values = foreach ($type in $Types) {
        "CAST($($Random.Next(8) ? (Select-Seeded $Random $seedTypes[$type]) : 'NULL') AS $type)"
    }
    $values -join ', '
}

# Returns migrations that leave traces in a table's rows: values of dropped columns, and defaults that only the catalog has.
function Get-HistorySql([Random] $Random, [string] $Table, [scriptblock] $Insert) {
    for ($step = $Random.Next(4); $step -gt 0; $step--) {
        $type = Select-Seeded $Random @($seedTypes.Keys)
        $add = "ALTER TABLE $Table ADD h$step"
        switch ($Random.Next(4)) {
            0 { "$add $type DEFAULT $(Get-RowSql $Random $type);" }
            1 { "$add $type DEFAULT $(Get-RowSql $Random $type);", (& $Insert), "ALTER TABLE $Table DROP h$step;" }
            2 { "$add int DEFAULT $step;", (& $Insert), "ALTER TABLE $Table ALTER h$step TYPE bigint;" }
            3 { "$add varchar(9) DEFAULT 'short';", (& $Insert), "ALTER TABLE $Table ALTER h$step TYPE text;" }
        }
        & $Insert
    }
}

# Returns a table's definition, and four rounds of writes to it.
function Get-TableSql([Random] $Random, [string] $Table) {
    $types = @(0..$Random.Next(3) | ForEach-Object { Select-Seeded $Random @($seedTypes.Keys) })
    $columns = (0..($types.Count - 1) | ForEach-Object { "c$_" }) -join ', '
    $kind = Select-Seeded $Random 'keyless', 'keyless', 'keyless', 'serial', 'identity', 'full', 'unlogged', 'partitioned'
    $definitions = @(0..($types.Count - 1) | ForEach-Object { "c$_ $($types[$_])" })
    if ($kind -ne 'keyless') {
        $definitions += "id $($kind -eq 'identity' ? 'bigint GENERATED ALWAYS AS IDENTITY (INCREMENT 7)' : 'serial') PRIMARY KEY"
    }
    # A column before the others shifts their numbers in a dump.
    $hadFirst = $Random.Next(3) -eq 0
    if ($hadFirst) { $definitions = @("gone text DEFAULT 'old'") + $definitions }
    if ($Random.Next(4) -eq 0) { $definitions += 'missing bool GENERATED ALWAYS AS (c0 IS NULL) STORED' }
    $insert = { "INSERT INTO $Table ($columns) VALUES ($(Get-RowSql $Random $types));" }
    $setup = @(
        "CREATE $($kind -eq 'unlogged' ? 'UNLOGGED ' : '')TABLE $Table ($($definitions -join ', '))" +
            ($kind -eq 'partitioned' ? " PARTITION BY HASH (id);" : ';')
        if ($kind -eq 'partitioned') {
            0, 1 | ForEach-Object { "CREATE TABLE ${Table}_$_ PARTITION OF $Table FOR VALUES WITH (MODULUS 2, REMAINDER $_);" }
        }
        if ($kind -eq 'full') { "ALTER TABLE $Table REPLICA IDENTITY FULL;" }
        if ($types[0] -notin 'json', 'xml' -and $Random.Next(2)) { "CREATE INDEX ON $Table (c0);" }
        1..6 | ForEach-Object { & $insert }
        Get-HistorySql $Random $Table $insert
        if ($hadFirst) { "ALTER TABLE $Table DROP gone;" }
        "CREATE MATERIALIZED VIEW ${Table}_view AS TABLE $Table WITH $($Random.Next(4) ? '' : 'NO ')DATA;"
    )
    $rounds = foreach ($round in 1..4) {
        # The text of a row tells apart the values that the operator does not.
        $row = {
            "t::text COLLATE `"C`" = (SELECT u::text COLLATE `"C`" FROM $Table u ORDER BY 1 OFFSET $($Random.Next(5)) LIMIT 1)"
        }
        @(
            if ($Random.Next(12) -eq 0) { "TRUNCATE $Table;" }
            "DELETE FROM $Table t WHERE $(& $row);"
            "UPDATE $Table t SET ($columns) = ROW($(Get-RowSql $Random $types)) WHERE $(& $row);"
            if ($Random.Next(3) -eq 0) { "REFRESH MATERIALIZED VIEW ${Table}_view;" }
            1..3 | ForEach-Object { & $insert }
        ) -join "`n"
    }
    @{ Setup = $setup; Rounds = $rounds }
}

function Get-SeedSql([int] $Seed) {
    $random = [Random]::new($Seed)
    $tables = 1..3 | ForEach-Object { Get-TableSql $random "s$Seed.t$_" }
    "CREATE ROLE s$Seed LOGIN PASSWORD :'password'; CREATE SCHEMA AUTHORIZATION s$Seed; SET ROLE s$Seed;"
    "CREATE SEQUENCE s$Seed.counter INCREMENT $(Select-Seeded $random 1, -3, 1000) CACHE $(Select-Seeded $random 1, 20);"
    $tables.Setup
    foreach ($round in 0..3) {
        $writes = $tables | ForEach-Object { $_.Rounds[$round] }
        if ($random.Next(2)) { $writes += "PERFORM nextval('s$Seed.counter');" }
        "CREATE PROCEDURE s$Seed.write$round() LANGUAGE plpgsql AS `$`$BEGIN`n$($writes -join "`n")`nEND`$`$;"
    }
    'RESET ROLE;'
    Get-SettingSql $random "ROLE s$Seed"
}

# Returns the script that replaces a server's contents with those of up to a hundred seeds.
function Get-SetupSql([int[]] $Seeds) {
    '\getenv password PGPASSWORD'
    'ALTER SYSTEM RESET ALL; ALTER ROLE postgres RESET ALL; SELECT pg_reload_conf();'
    "SELECT 'DROP DATABASE ' || datname FROM pg_database WHERE datname ~ '^d[0-9]' \gexec"
    "SELECT 'DROP ROLE ' || rolname FROM pg_roles WHERE rolname ~ '^s[0-9]' \gexec"
    foreach ($database in $Seeds | Group-Object { Get-SeedDatabase $_ }) {
        "CREATE DATABASE $($database.Name);", "\connect $($database.Name)", "\include '$PSScriptRoot/seed-types.sql'"
        $database.Group | ForEach-Object { Get-SeedSql $_ }
        # The first seeds, which run in CI, meet a change in every setting.
        if ($database.Name -eq 'd0') {
            $seedSettings.Keys | ForEach-Object { "ALTER DATABASE d0 SET $_ = '$($seedSettings[$_][0])';" }
        }
        else { Get-SettingSql ([Random]::new(1000000 + $database.Name.Substring(1))) "DATABASE $($database.Name)" }
    }
    $random = [Random]::new(2000000 + [math]::Floor(($Seeds[0] - 1) / 100))
    if ($Seeds[0] -gt 20) { Get-SettingSql $random 'ROLE postgres' }
    Get-SettingSql $random SYSTEM ($seedSettings + $persistenceSettings)
    # These change how the check's own queries are parsed and printed.
    if ($Seeds[0] -le 20) { 'ALTER SYSTEM SET standard_conforming_strings = off; ALTER SYSTEM SET quote_all_identifiers = on;' }
    'SELECT pg_reload_conf();'
}

# Returns a script that runs a command as the owner of each seed.
function Get-OwnerSql([int[]] $Seeds, [string] $Command) {
    foreach ($seed in $Seeds) { "\connect $(Get-SeedDatabase $seed) s$seed", "\echo seed $seed", $Command }
}
