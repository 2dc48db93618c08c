# The topology 'patroni' (see ../README.md): the servers of 'standbys' under Patroni, with clients behind HAProxy.

function Start-PostgresqlPatroniHost {
    param([pscustomobject] $Demo)
    $Demo.Driver.Primary = $Demo.Hosts[0]
    foreach ($step in 'store', 'member') {
        foreach ($number in 1..$Demo.Nodes) {
            $null = Invoke-HostScript $Demo.Hosts[$number - 1] (Join-Path $PSScriptRoot 'start-patroni.sh') @{
                STEP = $step; NAME = "n$number"; ADDRESSES = "$($Demo.Hosts | ForEach-Object Address)"
                PASSWORD = $Demo.Driver.Password; PROGRAMS = Get-DemoProgram -Demo $Demo -Version 1.0
                TTL = $Demo.Driver['LeaderTtl'] ?? 30
            }
        }
    }
    Invoke-PostgresqlScript -Demo $Demo -Name 'schema.sql' -Database 'postgres'
    'patroni'
}

function Get-PostgresqlPatroniRelease {
    param([pscustomobject] $Demo, [version] $Version, [string] $Tree)
    $ports = @{ Port = 'tcp/5432', 'tcp/8008'; HostPort = 'tcp/2379' }
    $ports + (Get-PostgresqlStandbysRelease -Demo $Demo -Version $Version -Tree $Tree)
}

function Get-PostgresqlPatroniEndpoint {
    param([pscustomobject] $Demo)
    @{ address = $Demo.Hosts[-1].Address; port = 5000; store = 'cluster'; options = @{ password = $Demo.Driver.Password } }
}

function Invoke-PostgresqlPatroniFailover {
    param([pscustomobject] $Demo)
    Stop-DemoNode -Demo $Demo -Index 0
    Write-Done -Demo $Demo 'The leader n1 has lost power'
    $Demo.Driver.Primary, $Demo.Driver.Replication = $Demo.Hosts[1], 'n3 streaming async'
    Wait-Condition -Demo $Demo -What 'Patroni promotes n2' -Condition {
        (Invoke-PostgresqlQuery -Demo $Demo -Node $Demo.Hosts[1] -Query 'SELECT pg_is_in_recovery()') -eq 'f'
    }
    Write-Done -Demo $Demo 'Patroni has promoted the synchronous standby n2'
}
