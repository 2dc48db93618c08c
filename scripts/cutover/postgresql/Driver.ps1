# The PostgreSQL driver (see ../README.md): an independent server on every node, with PgBouncer beside it.

function Initialize-PostgresqlNode {
    param([pscustomobject] $Demo)
    # The punctuation exercises the recipe's quoting.
    $Demo.Driver.Password = "it's \ `$$([guid]::NewGuid())"
    # After an import, the hooks log in to the server by its local rules.
    if ($Demo.Driver['Imports']) { return }
    $secret = [Net.NetworkCredential]::new('', $Demo.Driver.Password).SecurePassword
    Set-AppSetting postgresql POSTGRES_PASSWORD -Secret $secret -Node $Demo.VmNodes
}

function Get-PostgresqlRelease {
    param([pscustomobject] $Demo, [version] $Version, [string] $Tree)
    Add-Content -Path (Join-Path $Tree 'postgresql.conf') -Value "cluster_name = 'release $Version'"
    if (-not $Demo.Driver['Imports']) { Add-Content "$Tree/postgresql.conf" "listen_addresses = '*'" }
    $environment = @{ POSTGRES_BIN = Get-DemoProgram -Demo $Demo -Version $Version }
    # An import finds the host's own PgBouncer.
    if (-not $Demo.Driver['Imports']) { $environment.POOLER_PORT = '6432' }
    @{ Recipe = 'postgresql'; Environment = $environment }
}

function Initialize-PostgresqlService {
    param([pscustomobject] $Demo)
    Invoke-PostgresqlScript -Demo $Demo -Name 'schema.sql' -Database 'postgres'
}

# The recipe's PgBouncer learns of a new role or password within a second.
function Wait-PostgresqlPooler {
    param([pscustomobject] $Demo, [string] $Secret)
    $lists = @($Demo.Hosts.Folder -replace '$', '/run/vmproxy/poolers/postgresql/users' | Where-Object { Test-Path $_ })
    Wait-Condition -Demo $Demo -What 'PgBouncer knows the role shop' -Condition {
        -not $lists.Where({ -not (Get-Content -Raw $_).Contains("`"shop`" `"$Secret") })
    }
}

function Get-PostgresqlEndpoint {
    param([pscustomobject] $Demo)
    foreach ($node in $Demo.Hosts) {
        $endpoint = @{ address = $node.Address; store = $node.Name }
        $options = @{ password = $Demo.Driver.Password }
        $endpoint + @{ port = 5432; options = $options + @{ sslmode = $Demo.Driver['Imports'] ? 'require' : 'disable' } }
        $endpoint + @{ port = 6432; options = $options; pooler = $true }
    }
}

# The demo's password with one round of SCRAM instead of 4,096.
function New-QuickScramSecret {
    param([pscustomobject] $Demo)
    $salt = [guid]::NewGuid().ToByteArray()
    $key = [Security.Cryptography.Rfc2898DeriveBytes]::Pbkdf2([string]$Demo.Driver.Password, $salt, 1, 'SHA256', 32)
    $client, $server = 'Client Key', 'Server Key' |
        ForEach-Object { , [Security.Cryptography.HMACSHA256]::HashData($key, [Text.Encoding]::ASCII.GetBytes($_)) }
    $parts = $salt, [Security.Cryptography.SHA256]::HashData([byte[]]$client), $server |
        ForEach-Object { [Convert]::ToBase64String([byte[]]$_) }
    'SCRAM-SHA-256$1:{0}${1}:{2}' -f $parts
}

function Set-PostgresqlData {
    param([pscustomobject] $Demo, [int] $Megabytes)
    # Logins would take up to a third of a test's CPU time.
    $secret = $Demo.Driver['Crashes'] -or $Demo.Driver['QuickLogins'] ? (New-QuickScramSecret -Demo $Demo) : ''
    if ($secret) { Invoke-PostgresqlScript -Demo $Demo -Name 'passwords.sql' -Variable "secret=$secret" }
    Invoke-PostgresqlScript -Demo $Demo -Name 'grow.sql' -Variable "megabytes=$Megabytes"
    $Demo.Driver.Digest = "$(Invoke-PostgresqlScript -Demo $Demo -Name 'digest.sql')"
    Wait-PostgresqlPooler -Demo $Demo -Secret $secret
}

function Assert-PostgresqlData {
    param([pscustomobject] $Demo)
    $digest = "$(Invoke-PostgresqlScript -Demo $Demo -Name 'digest.sql')"
    if ($digest -ne $Demo.Driver.Digest) { throw "The sample data was '$($Demo.Driver.Digest)' and is now '$digest'." }
}

# Runs a file of this folder on every primary.
function Invoke-PostgresqlScript {
    param([pscustomobject] $Demo, [string] $Name, [string] $Database = 'shop', [string[]] $Variable = @())
    $arguments = @('-XAtq', "--file=$(Join-Path $PSScriptRoot $Name)") + ($Variable + 'ON_ERROR_STOP=1' -replace '^', '--set=')
    foreach ($node in $Demo.Driver['Primary'] ?? $Demo.Hosts) {
        Invoke-PostgresqlClient -Demo $Demo -Address $node.Address -Database $Database -Program psql -ArgumentList $arguments
    }
}

# Runs one of PostgreSQL's client programs as the superuser.
function Invoke-PostgresqlClient {
    param(
        [pscustomobject] $Demo,
        [string] $Program,
        [string[]] $ArgumentList,
        [string] $Address = $Demo.Hosts[0].Address,
        [string] $Database = 'shop'
    )
    $path = Join-Path (Get-DemoProgram -Demo $Demo -Version 2.0) $Program
    $connection = "PGHOST=$Address", "PGHOSTADDR=$Address", 'PGPORT=5432', "PGDATABASE=$Database", 'PGUSER=postgres'
    $previous, $env:PGPASSWORD = $env:PGPASSWORD, $Demo.Driver.Password
    try { Invoke-Tool env --unset=PGSERVICE PGCONNECT_TIMEOUT=60 @connection $path @ArgumentList }
    finally { $env:PGPASSWORD = $previous }
}
