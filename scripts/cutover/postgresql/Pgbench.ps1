# pgbench beside the recorded clients, in a replicated topology.

function Start-PostgresqlStandbysLoad {
    param([pscustomobject] $Demo, [string[]] $Option = @())
    $null = Invoke-PostgresqlClient -Demo $Demo -Program pgbench -ArgumentList '--initialize', '--quiet'
    $pgbench = Join-Path (Get-DemoProgram -Demo $Demo -Version 2.0) 'pgbench'
    $endpoint = @(Get-CutoverEndpoint -Demo $Demo)[0]
    $connection = "host=$($endpoint.address) port=$($endpoint.port) user=postgres dbname=shop " +
        'target_session_attrs=read-write connect_timeout=30 tcp_user_timeout=30000 keepalives_idle=1 keepalives_interval=1'
    $arguments = [string[]]($pgbench, $connection) + $Option
    $start = [Diagnostics.ProcessStartInfo]::new((Join-Path $PSScriptRoot 'run-pgbench.sh'), [string[]]$arguments)
    $start.RedirectStandardInput = $start.RedirectStandardOutput = $true
    $start.Environment['PGPASSWORD'] = $Demo.Driver.Password
    $null = 'PGHOSTADDR', 'PGSERVICE' | ForEach-Object { $start.Environment.Remove($_) }
    $Demo.Driver.Load = [Diagnostics.Process]::Start($start)
}

# Stops pgbench, and fails unless the database has each of its acknowledged transactions once.
function Complete-PostgresqlStandbysLoad {
    param([pscustomobject] $Demo)
    $Demo.Driver.Load.StandardInput.Close()
    if (-not $Demo.Driver.Load.WaitForExit(1000 * $Demo.TimeoutSeconds)) { throw 'pgbench does not exit.' }
    $acknowledged, $unknown = [int[]](-split $Demo.Driver.Load.StandardOutput.ReadToEnd())
    $queries = 'count(*) FROM pgbench_history', 'sum(delta) FROM pgbench_history', 'sum(abalance) FROM pgbench_accounts',
        'sum(tbalance) FROM pgbench_tellers', 'sum(bbalance) FROM pgbench_branches' -replace '^', 'SELECT '
    $stored, $sums = Invoke-PostgresqlQuery -Demo $Demo -Node $Demo.Driver.Primary -Query $queries
    if ($acknowledged -eq 0 -or [int]$stored -lt $acknowledged -or [int]$stored -gt $acknowledged + $unknown) {
        throw "pgbench had $acknowledged acknowledged and up to $unknown interrupted transactions, but $stored are stored."
    }
    if (@($sums | Select-Object -Unique).Count -ne 1) { throw "The balances of pgbench's tables differ: $($sums -join ', ')." }
    Write-Done -Demo $Demo "pgbench had $acknowledged acknowledged transactions; $stored are stored, and the balances agree"
}
