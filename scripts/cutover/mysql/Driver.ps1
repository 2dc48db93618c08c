# The MySQL driver (see ../README.md): an independent server on every node.

function Initialize-MysqlNode {
    param([pscustomobject] $Demo)
    # The punctuation exercises the recipe's quoting. Replication allows 32 characters.
    $Demo.Driver.Password = "it's \ `$$([guid]::NewGuid())".Substring(0, 32)
    $Demo.Driver.Literal = "'$($Demo.Driver.Password -replace "['\\]", '\$0')'"
    $prepare = 'id mysql 2>&1 || useradd --system mysql; rm -rf /var/lib/mysql; install -d -o mysql -g mysql /var/lib/mysql'
    $null = Invoke-VmTestbedCommand $Demo.Hosts $prepare
    if ($Demo.Driver['Imports']) { return }
    $secret = [Net.NetworkCredential]::new('', $Demo.Driver.Password).SecurePassword
    Set-AppSetting $Demo.Application MYSQL_ROOT_PASSWORD -Secret $secret -Node $Demo.VmNodes
}

function Get-MysqlRelease {
    param([pscustomobject] $Demo, [version] $Version, [string] $Tree)
    if (-not $Demo.Driver['Imports']) { Copy-Item (Join-Path $PSScriptRoot 'my.cnf') $Tree }
    $environment = @{ MYSQL_BIN = Get-DemoProgram -Demo $Demo -Version $Version; MYSQL_ROOT_HOST = '%' }
    @{ Recipe = 'mysql'; Environment = $environment; Clustered = [bool]$Demo.Driver['Topology'] }
}

function Initialize-MysqlService {
    param([pscustomobject] $Demo)
    $schema = Get-Content (Join-Path $PSScriptRoot 'schema.sql') -Raw
    Invoke-MysqlQuery -Demo $Demo -Query "CREATE USER shop IDENTIFIED BY $($Demo.Driver.Literal);`n$schema"
}

function Get-MysqlEndpoint {
    param([pscustomobject] $Demo)
    foreach ($node in $Demo.Hosts) {
        @{ address = $node.Address; port = 3306; store = $node.Name; options = @{ password = $Demo.Driver.Password } }
    }
}

function Set-MysqlData {
    param([pscustomobject] $Demo, [int] $Megabytes)
    $inserts = foreach ($megabyte in 1..$Megabytes) {
        "INSERT IGNORE shop.samples WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 1000)
            SELECT 1000 * $megabyte + i, RANDOM_BYTES(1000) FROM n;"
    }
    Invoke-MysqlQuery -Demo $Demo -Query "$inserts"
    $Demo.Driver.Digest = "$(Invoke-MysqlQuery -Demo $Demo -Query 'CHECKSUM TABLE shop.samples')"
}

function Assert-MysqlData {
    param([pscustomobject] $Demo)
    $digest = "$(Invoke-MysqlQuery -Demo $Demo -Query 'CHECKSUM TABLE shop.samples')"
    if ($digest -ne $Demo.Driver.Digest) { throw "The sample data was '$($Demo.Driver.Digest)' and is now '$digest'." }
}

# Runs SQL as root, by default on every primary.
function Invoke-MysqlQuery {
    param([pscustomobject] $Demo, [string] $Query, [pscustomobject[]] $Node = ($Demo.Driver['Primary'] ?? $Demo.Hosts))
    $Demo.Driver['Client'] ??= Join-Path (Get-DemoProgram -Demo $Demo -Version 2.0) 'mysql'
    $options = '--no-defaults', '-NB', '--user=root', '--port=3306', '--connect-timeout=60', '--default-character-set=utf8mb4'
    $previous, $env:MYSQL_PWD = $env:MYSQL_PWD, $Demo.Driver.Password
    try {
        foreach ($at in $Node) {
            $output = $Query | & $Demo.Driver.Client @options "--host=$($at.Address)" 2>&1
            if ($LASTEXITCODE) { throw "MySQL on $($at.Name): $output" }
            $output
        }
    }
    finally { $env:MYSQL_PWD = $previous }
}
