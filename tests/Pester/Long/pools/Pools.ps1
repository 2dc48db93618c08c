# Connection pools with their default settings and no retries. It uses the caller's $demo.
# Each program gets a name and libpq's variables, and inserts numbers until its input ends. It prints each number that was
# acknowledged, or "error" and a message.

$jars = 'HikariCP', 'postgresql', 'slf4j-api', 'slf4j-nop' -replace '.+', '/usr/share/java/$0.jar'
$poolCommands = @{
    node     = 'node', "$PSScriptRoot/pool.js"
    psycopg  = '/usr/bin/python3', "$PSScriptRoot/psycopg_client.py"
    hikaricp = 'java', '-cp', ($jars -join ':'), "$PSScriptRoot/Pool.java"
    npgsql   = (Join-Path $PSHOME pwsh), '-NoProfile', '-File', "$PSScriptRoot/pool.ps1"
}

# Runs the steps while each client writes through PgBouncer and beside it. Returns their errors; fails if a write is lost.
function Invoke-UnderPools {
    param([scriptblock[]] $Step)
    $server = @{ Demo = $demo; Node = $demo.Hosts[0] }
    $pools = foreach ($kind in $poolCommands.Keys) {
        foreach ($port in 6432, 5432) {
            $name = "$kind-$port"
            $start = [Diagnostics.ProcessStartInfo]::new($poolCommands[$kind][0], [string[]]($poolCommands[$kind][1..9] + $name))
            $start.RedirectStandardInput = $start.RedirectStandardOutput = $true
            $variables = @{
                PGHOST = $demo.Hosts[0].Address; PGPORT = $port; PGDATABASE = 'shop'; PGUSER = 'shop'; PGAPPNAME = $name
                PGPASSWORD = $demo.Driver.Password; NODE_PATH = "$TestDrive/node_modules"
            }
            $variables.Keys | ForEach-Object { $start.Environment[$_] = $variables[$_] }
            $process = [Diagnostics.Process]::Start($start)
            @{ Name = $name; Process = $process; Output = $process.StandardOutput.ReadToEndAsync() }
        }
    }
    try {
        foreach ($each in @({}) + $Step) {
            $null = & $each
            $before = Invoke-PostgresqlQuery @server -Query 'SELECT coalesce(max(id), 0) FROM lists'
            Wait-Condition -Demo $demo -What 'every pool writes' -Condition {
                $writing = "SELECT key FROM lists WHERE id > $before GROUP BY key HAVING count(*) > 20"
                @(Invoke-PostgresqlQuery @server -Query $writing).Count -eq $pools.Count
            }
        }
    }
    finally {
        $pools.Process | ForEach-Object { $_.StandardInput.Close() }
        $pools.Process | Where-Object { -not $_.WaitForExit(60000) } | ForEach-Object { $_.Kill() }
    }
    $errors = [ordered]@{}
    foreach ($pool in $pools) {
        $lines = $pool.Output.Result -split "`n" -ne ''
        $errors[$pool.Name] = @($lines -like 'error *')
        $stored = @(Invoke-PostgresqlQuery @server -Query "SELECT value FROM lists WHERE key = '$($pool.Name)'")
        $distinct = [Collections.Generic.HashSet[string]]::new([string[]]$stored)
        $distinct.Count | Should -Be $stored.Count
        @($lines -notlike 'error *').Where({ -not $distinct.Contains($_) }) | Should -BeNullOrEmpty
    }
    $errors
}
