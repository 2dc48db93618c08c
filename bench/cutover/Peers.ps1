# Times the programs' own ways to upgrade. Each function returns Name and Milliseconds.

$script:Peers = @{ redis = 'Measure-RedisPeer'; postgresql = 'Measure-PostgresqlPeer' }

function Measure-RedisPeer {
    param([pscustomobject] $Demo, [int] $Megabytes)
    $servers = '1.0', '2.0' | ForEach-Object { Join-Path (Get-DemoProgram -Demo $Demo -Version $_) 'redis-server' }
    @{ Name = 'FAILOVER'; Milliseconds = [double](Invoke-DemoPython bench.cutover.failover @servers $Megabytes) }
}

function Measure-PostgresqlPeer {
    param([pscustomobject] $Demo, [int] $Megabytes)
    $programs = '1.0', '2.0' | ForEach-Object { Get-DemoProgram -Demo $Demo -Version $_ }
    $output = @(Invoke-Tool (Join-Path $PSScriptRoot 'time-pg-upgrade.sh') @programs $Megabytes)
    @{ Name = 'pg_upgrade --link'; Milliseconds = [double]$output[-1] }
}
