# Measures the pauses of handovers and the throughput of imported servers, beside the same servers under systemd.

$script:HandoverPrograms = @(
    @{ Name = 'postgresql'; Title = 'PostgreSQL'; Port = 5432; Unit = 'postgresql@MAJOR-main' }
    @{ Name = 'redis'; Title = 'Redis'; Port = 6379; Unit = 'redis-server' }
)

$script:RedisRequests = 30000
$script:ThroughputLoads = [ordered]@{
    'pgbench, read-only'  = 'PGPASSWORD={1} pgbench -h {0} -U postgres --no-vacuum -c 4 -T 1 --select-only pgbench'
    'pgbench, read-write' = 'PGPASSWORD={1} pgbench -h {0} -U postgres --no-vacuum -c 4 -T 1 pgbench'
    'redis-benchmark'     = "redis-benchmark -h {0} -a {1} -t set,get -r 10000 -n $script:RedisRequests -q"
    'Redis, reconnecting' = 'redis-benchmark -h {0} -a {1} -t get -r 10000 -n 5000 -k 0 -q'
    'unmanaged Redis'     = "redis-benchmark -h {0} -p 6380 -a {1} -t set,get -r 10000 -n $script:RedisRequests -q"
}

function Measure-HandoverBenchmark {
    param([int] $Rounds, [int] $ThroughputRounds, [string] $Artifacts, [switch] $Firewall)
    $nodes = $ThroughputRounds ? 3 : 1
    $demo = New-Demo -Application postgresql -Nodes $nodes -TimeoutSeconds 300 -Artifacts $Artifacts -Json $true
    try {
        Start-HandoverHost -Demo $demo
        if ($Firewall) { $null = Invoke-HostScript -Node $demo.Hosts -Path "$PSScriptRoot/stateful-firewall.sh" }
        for ($round = 1; $round -le $Rounds; $round++) {
            foreach ($program in $script:HandoverPrograms) { Measure-HandoverRound -Demo $demo -Program $program -Round $round }
            Write-Done -Demo $demo "Measured the pauses of round $round"
        }
        if ($ThroughputRounds) { Measure-Throughput -Demo $demo -Rounds $ThroughputRounds }
    }
    catch {
        throw "The benchmark failed, and its logs are in $(Save-DemoEvidence $demo 'handovers/logs'): $_"
    }
    finally {
        Close-Demo -Demo $demo
    }
}

# Only the first host gets the daemon, whose firewall rules would also slow a server of the host. A third runs remote clients.
function Start-HandoverHost {
    param([pscustomobject] $Demo)
    $script:ProgressPreference = $script:WarningPreference = 'SilentlyContinue'
    Start-DemoTestbed -Demo $Demo -With @{ Systemd = $true }
    Import-Module (Get-DemoArtifact -Demo $Demo -Path 'module/VersionManager/VersionManager.psd1')
    $Demo.VmNodes | Select-Object -Skip 1 | Disconnect-VmNode
    $Demo.VmNodes = @($Demo.VmNodes[0])
    Install-DemoDaemon -Demo $Demo
    $Demo.Driver.Password = [guid]::NewGuid().ToString('N')
    $variables = @{ MAJOR = Get-DebianPostgresqlVersion; PASSWORD = $Demo.Driver.Password }
    $null = Invoke-HostScript -Node $Demo.Hosts -Path "$PSScriptRoot/debian-servers.sh" -Variable $variables
    if ($Demo.Application -eq 'postgresql') { Invoke-PostgresqlScript -Demo $Demo -Name 'schema.sql' -Database 'postgres' }
    Write-Done -Demo $Demo "Debian's PostgreSQL and Redis run under systemd"
}

function Get-ProgramUnit {
    param([hashtable] $Program)
    $Program.Unit.Replace('MAJOR', (Get-DebianPostgresqlVersion))
}

function Import-Program {
    param([pscustomobject] $Demo, [hashtable] $Program, [version] $Version)
    $release = @{ Path = Join-Path $Demo.Folder "$($Program.Name)-$Version"; SigningKey = $Demo.SigningKey }
    $unit = Get-ProgramUnit -Program $Program
    Import-AppVersion $Program.Name $Version -Recipe $Program.Name -Unit $unit -Node $Demo.VmNodes @release -Force 6>$null
}

function Measure-HandoverRound {
    param([pscustomobject] $Demo, [hashtable] $Program, [int] $Round)
    $steps = [ordered]@{
        'systemctl restart' = { Invoke-VmTestbedCommand $Demo.Hosts[0] "systemctl restart $(Get-ProgramUnit -Program $Program)" }
        'import'            = { Import-Program -Demo $Demo -Program $Program -Version "$Round.0" }
        'restart'           = { Restart-AppVersion $Program.Name -Node $Demo.VmNodes -ObserveSec 0 -Confirm:$false 6>$null }
        'export'            = { Export-AppVersion $Program.Name -Node $Demo.VmNodes -Force 6>$null }
    }
    $endpoint = @{ address = $Demo.Hosts[0].Address; port = $Program.Port; store = 'n1' }
    $endpoint.options = @{ password = $Demo.Driver.Password }
    foreach ($name in $steps.Keys) {
        $probe = Start-DemoPython -Arguments 'bench.cutover.probe', $Program.Name
        try {
            $null = Send-ProbeLine -Process $probe -Line (ConvertTo-Json $endpoint -Compress)
            $null = & $steps[$name]
            $figures = Send-ProbeLine -Process $probe | ConvertFrom-Json -AsHashtable
        }
        finally {
            $probe.Kill()
        }
        $values = [ordered]@{ 'pause' = $figures.pause; 'refused' = $figures.refused; 'other errors' = $figures['other errors'] }
        New-Sample -Table 'Pause (ms) and failed connections' -Case "$($Program.Title), $name" -Values $values
    }
}

function Send-ProbeLine {
    param([Diagnostics.Process] $Process, [string] $Line)
    $Process.StandardInput.WriteLine($Line)
    $Process.StandardOutput.ReadLine() ?? $(throw 'The client failed. See the error above.')
}

# Round 0 warms the caches. The two servers take turns in going first.
function Measure-Throughput {
    param([pscustomobject] $Demo, [int] $Rounds)
    foreach ($program in $script:HandoverPrograms) { $null = Import-Program -Demo $Demo -Program $program -Version '1000.0' }
    # Otherwise, sockets in TIME_WAIT use up the ports, and a reconnecting client spends its time looking for a free one.
    $null = Invoke-VmTestbedCommand $Demo.Hosts 'echo 1000 >/proc/sys/net/ipv4/tcp_max_tw_buckets'
    $servers = @{ imported = $Demo.Hosts[0]; host = $Demo.Hosts[1] }
    foreach ($round in 0..$Rounds) {
        foreach ($load in $script:ThroughputLoads.Keys) {
            foreach ($client in $round ? 'local', 'remote' : 'remote') {
                $rates = [ordered]@{ host = 0; imported = 0; 'host CPU (us)' = 0; 'imported CPU (us)' = 0 }
                foreach ($side in $round % 2 ? 'host', 'imported' : 'imported', 'host') {
                    $run = @{ Demo = $Demo; Node = $servers[$side]; Load = $load; Local = $client -eq 'local' }
                    $rates[$side], $rates["$side CPU (us)"] = Measure-Load @run
                }
                if ($round) { New-Sample -Table 'Throughput (per second)' -Case "$load, $client client" -Values $rates }
            }
        }
    }
    Write-Done -Demo $Demo 'Measured the throughput'
}

# The time that all processors have worked, in microseconds: in user mode, niced, in the kernel and in interrupts.
function Get-BusyTime {
    $ticks = -split (Get-Content /proc/stat -First 1)
    ($ticks[1, 2, 3, 6, 7] | Measure-Object -Sum).Sum * 10000
}

# Returns the transactions or requests per second, and the machine's CPU time for each.
function Measure-Load {
    param([pscustomobject] $Demo, [pscustomobject] $Node, [string] $Load, [switch] $Local)
    $command = 'LC_ALL=C ' + $script:ThroughputLoads[$Load] -f ($Local ? '127.0.0.1' : $Node.Address), $Demo.Driver.Password
    $before = Get-BusyTime
    $output = Invoke-VmTestbedCommand ($Local ? $Node : $Demo.Hosts[2]) $command
    $busy = (Get-BusyTime) - $before
    $rates = [regex]::Matches("$output", '(?<=tps = )[\d.]+|[\d.]+(?= requests per second)')
    if (-not $rates.Count) { throw "$Load printed no rate: $output" }
    [math]::Round($rates.Count / ($rates | ForEach-Object { 1 / [double]$_.Value } | Measure-Object -Sum).Sum)
    $requests = "$output" -match 'actually processed: (\d+)' ? [int]$Matches[1] : $rates.Count * ($command -replace '.* -n | .*')
    [math]::Round($busy / $requests, 1)
}
