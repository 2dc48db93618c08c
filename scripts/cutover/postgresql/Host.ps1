# The driver's functions for a server that starts and ends as a service of the host (see ../README.md).

function Start-PostgresqlHost {
    param([pscustomobject] $Demo)
    $major = Get-DebianPostgresqlVersion
    $null = Invoke-HostScript -Node $Demo.Hosts -Path (Join-Path $PSScriptRoot 'start-host.sh') -Variable @{
        MAJOR = $major; PASSWORD = $Demo.Driver.Password; NEWER = Get-DemoProgram -Demo $Demo -Version 2.0
        POOLER_CONFIG = Get-Content (Join-Path $PSScriptRoot 'pgbouncer.ini') -Raw
    }
    Invoke-PostgresqlScript -Demo $Demo -Name 'schema.sql' -Database 'postgres'
    "postgresql@$major-main"
}

function Assert-PostgresqlHost {
    param([pscustomobject] $Demo, [version] $Version)
    foreach ($node in $Demo.Hosts) {
        Invoke-HostScript -Node $node -Path (Join-Path $PSScriptRoot 'check-host.sh') -Variable @{
            PROGRAMS = Get-DemoProgram -Demo $Demo -Version $Version; NEWER = Get-DemoProgram -Demo $Demo -Version 2.0
            ADDRESS = $node.Address; TIMEOUT = $Demo.TimeoutSeconds; MAJOR = Get-DebianPostgresqlVersion
        }
    }
}

function Get-PostgresqlInode {
    param([pscustomobject] $Demo)
    Invoke-PostgresqlScript -Demo $Demo -Name 'inodes.sql'
}

# An import or export does not pause PgBouncer. It would close its connections, and could fail a request on one.
function Invoke-PostgresqlHandover {
    param([pscustomobject] $Demo, [scriptblock] $Command)
    $send = {
        param([string] $Text)
        foreach ($node in $Demo.Hosts) {
            $console = 'port=6432 dbname=pgbouncer', "--command=$Text", '-Xq'
            $null = Invoke-PostgresqlClient -Demo $Demo -Address $node.Address -Program psql -ArgumentList $console
        }
    }
    & $send PAUSE
    try { & $Command }
    finally { & $send RESUME }
}
