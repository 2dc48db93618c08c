# One server of each recipe: its configuration, its data, and a client on this machine. The scripts beside it and the tests of
# their archives dot-source it. Send runs commands, Fill and Read are its input, and Mark and Marks write and list later writes.

Import-Module "$PSScriptRoot/../../scripts/cutover/VersionManager.Cutover.psm1"
$password = 'stored-example'

# Runs a client with lines of input, and returns its output.
function Invoke-StoredClient([string[]] $Command, [string[]] $Line = @()) {
    $output = @($Line | timeout 60 @Command 2>&1 | ForEach-Object { "$_" })
    if ($LASTEXITCODE -ne 0) { throw "The client exited with ${LASTEXITCODE}: $output" }
    $output
}

$servers = @{}
$servers.redis = @{
    Secret = 'REDIS_PASSWORD'
    Files  = @{ 'redis.conf' = "maxmemory 64mb`nnotify-keyspace-events Ex`n" }
    Send   = { param($Address, $Line) Invoke-StoredClient 'env', "REDISCLI_AUTH=$password", 'redis-cli', '-h', $Address $Line }
    Fill   = @(
        'SET text "gr\xc3\xbcn"', 'SET expiring soon EXAT 4102444800', 'RPUSH list c a b', 'HSET hash field value'
        'ZADD scores 1.5 a -2 b', 'XADD stream 1-1 job first', 'XGROUP CREATE stream workers 0'
        'XREADGROUP GROUP workers one STREAMS stream >', 'ACL SETUSER reader on >reader-example ~* +get', 'ACL SAVE'
        'FUNCTION LOAD "#!lua name=stored\nredis.register_function(''answer'', function() return 42 end)"'
        'SELECT 3', 'SET elsewhere three'
    )
    Read   = @(
        'GET text', 'EXPIRETIME expiring', 'TTL text', 'LRANGE list 0 -1', 'HGETALL hash', 'ZRANGE scores 0 -1 WITHSCORES'
        'XRANGE stream - +', 'XPENDING stream workers', 'FCALL answer 0', 'CONFIG GET maxmemory'
        'CONFIG GET notify-keyspace-events', 'CONFIG GET appendfsync', 'SELECT 3', 'AUTH reader reader-example', 'GET elsewhere'
    )
    Mark   = 'RPUSH marks {0}'
    Marks  = 'LRANGE marks 0 -1'
}
$servers.postgresql = @{
    Secret = 'POSTGRES_PASSWORD'
    Files  = @{ 'postgresql.conf' = "work_mem = '8MB'`ndatestyle = 'iso, dmy'`n" }
    Send   = {
        param($Address, $Line)
        Invoke-StoredClient 'psql', '-XAtq', '-v', 'ON_ERROR_STOP=1', "postgresql://postgres:$password@$Address/postgres" $Line
    }
    Fill   = @(
        'CREATE TABLE marks (id serial PRIMARY KEY, name text);'
        'CREATE TABLE orders (id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY, total numeric, tags text[], extra jsonb);'
        "INSERT INTO orders (total, tags, extra) SELECT n / 4.0, ARRAY[n::text, NULL], to_jsonb(n) FROM generate_series(1, 9) n;"
        "CREATE TABLE keyless AS VALUES ('twice'), ('twice');", 'CREATE UNLOGGED TABLE empty (id int);'
        'CREATE MATERIALIZED VIEW totals AS SELECT sum(total) FROM orders;', "SELECT lo_from_bytea(50000, 'large');"
        'CREATE ROLE reader;', 'GRANT SELECT ON orders TO reader;', "ALTER DATABASE postgres SET lock_timeout = '77s';"
    )
    Read   = @(
        'TABLE keyless;', 'TABLE empty;', 'TABLE totals;', 'SELECT lo_get(50000);', 'SELECT last_value FROM orders_id_seq;'
        'SHOW work_mem;', 'SHOW lock_timeout;', 'SHOW fsync;', "SELECT '01.02.2026'::date;", 'SET ROLE reader;'
        'TABLE orders ORDER BY id;'
    )
    Mark   = "INSERT INTO marks (name) VALUES ('{0}');"
    Marks  = 'SELECT name FROM marks ORDER BY id;'
}
$servers.etcd = @{
    Files = @{}
    Send  = {
        param($Address, $Line)
        foreach ($each in $Line) {
            Invoke-StoredClient (@('etcdctl', '--endpoints', "${Address}:2379", '--command-timeout', '30s') + $each.Split(' '))
        }
    }
    Fill  = 'put mode first', 'put mode second', 'put gone soon', 'del gone', 'role add reader',
    'role grant-permission reader read mode', 'user add alice:alice-example', 'user grant-role alice reader'
    Read  = 'get mode', 'get mode --rev 2', 'get gone', 'get gone --rev 4', 'role get reader', 'user get alice'
    Mark  = 'put marks/{0} {0}'
    Marks = 'get marks/ --prefix --sort-by CREATE --order ASCEND --print-value-only'
}
$servers.mysql = @{
    Secret  = 'MYSQL_ROOT_PASSWORD'
    Files   = @{ 'my.cnf' = "[mysqld]`ninnodb-redo-log-capacity = 8M`ninnodb-doublewrite = OFF`nsort-buffer-size = 512K`n" }
    Prepare = 'id mysql 2>&1 || useradd --system mysql'
    Send    = {
        param($Address, $Line)
        $client = "$(Get-ProgramFolder mysql 1.0)/mysql", '--no-defaults', '-NB', '--user=root', "--host=$Address"
        Invoke-StoredClient (@('env', "MYSQL_PWD=$password") + $client) $Line
    }
    Fill    = @(
        'CREATE DATABASE shop;', 'USE shop;', 'CREATE TABLE marks (id serial PRIMARY KEY, name text);'
        'CREATE TABLE orders (id serial PRIMARY KEY, total decimal(9, 2), extra json, data blob);'
        "INSERT INTO orders VALUES (NULL, 0.25, '[1, null]', x'00ff'), (7, NULL, NULL, '');"
        "CREATE TABLE keyless AS SELECT 'twice' AS word UNION ALL SELECT 'twice';"
        'CREATE VIEW totals AS SELECT sum(total) AS total FROM orders;', 'CREATE USER reader;'
        'GRANT SELECT ON orders TO reader;', 'SET PERSIST lock_wait_timeout = 77;'
    )
    Read    = @(
        'USE shop;', 'TABLE keyless;', 'TABLE totals;', 'SELECT id, total, extra, hex(data) FROM orders ORDER BY id;'
        'SHOW GRANTS FOR reader;', 'SELECT @@lock_wait_timeout, @@sort_buffer_size, @@innodb_flush_log_at_trx_commit;'
    )
    Mark    = "INSERT INTO shop.marks (name) VALUES ('{0}');"
    Marks   = 'SELECT name FROM shop.marks ORDER BY id;'
}

# Gives a node what its operator would: the secret or the members.
function Set-StoredSetting([string] $Recipe, [object] $Node) {
    $secret = [Net.NetworkCredential]::new('', $password).SecurePassword
    if ($Recipe -eq 'etcd') { $Node | Set-AppSetting etcd ETCD_MEMBERS "$($Node.IPAddress)" }
    else { $Node | Set-AppSetting $Recipe $servers[$Recipe].Secret -Secret $secret }
}

# Makes a release of the loaded module's recipe, which waits for the operator to switch.
function New-StoredRelease([string] $Recipe, [string] $Version, [string] $Folder) {
    $null = New-Item $Folder -ItemType Directory
    $files = $servers[$Recipe].Files
    foreach ($name in $files.Keys) { Set-Content "$Folder/$name" $files[$name] -NoNewline }
    $environment = $Recipe -eq 'mysql' ? @{ MYSQL_BIN = Get-ProgramFolder mysql 1.0 } : @{}
    New-AppRelease $Folder $Recipe $Version -Recipe $Recipe -MigrationStart Manual -Environment $environment
}

# Archives leave out the recipes' program, which has many megabytes. This takes it from a build of their release, which is made
# once in out/compat.
function Get-ReleasedProgram([string] $Release) {
    Import-Module "$PSScriptRoot/../Compat/VersionManager.Compat.psm1"
    "$(Build-Commit -Commit $Release -Cache "$PSScriptRoot/../../out/compat")/vmproxy/vmrecipe"
}

# Puts a program into a stored release, and lists it in the manifest: the same source need not give the same bytes.
function Restore-StoredProgram([IO.FileInfo] $Program, [string] $Manifest, [string] $Tree) {
    $content = Get-Content $Manifest -Raw | ConvertFrom-Json
    $entry = $content.files | Where-Object path -Like '*/vmrecipe'
    $null = Invoke-Tool install -D $Program.FullName "$Tree/$($entry.path)"
    $entry.size, $entry.sha256 = $Program.Length, (Get-FileHash $Program).Hash.ToLowerInvariant()
    ConvertTo-Json $content -Depth 9 | Set-Content $Manifest
}
