# Measures physical copies and quick rollbacks, beside the program's own tools on the same server.

function Measure-PostgresqlCopy {
    param([pscustomobject] $Demo, [int] $Rounds, [int[]] $Megabytes, [int] $Tables)
    Start-CutoverFleet -Demo $Demo
    $on = @{ Application = $Demo.Application; Node = $Demo.VmNodes }
    $null = Set-AppSetting @on -Name POSTGRES_COPY_METHOD -Value physical
    $null = Set-AppSetting @on -Name POSTGRES_INITDB_ARGS -Value '--data-checksums'
    Start-CutoverService -Demo $Demo -Release (New-CutoverRelease -Demo $Demo -Version '1.0') -Megabytes 1
    $parameters = Initialize-CutoverRelease -Demo $Demo -Version '2.0'
    $parameters.Environment.Remove('POOLER_PORT')
    $newer = New-AppRelease @parameters
    $programs = '1.0', '2.0' | ForEach-Object { Get-DemoProgram -Demo $Demo -Version $_ }
    $peer = "PGPASSWORD=$($Demo.Driver.Password)", (Join-Path $PSScriptRoot 'time-pg-upgrade.sh')
    $create = "EXECUTE format('CREATE TABLE empty_%s (id int PRIMARY KEY)', n); COMMIT"
    $null = Invoke-PostgresqlQuery -Demo $Demo -Node $Demo.Hosts[0] -Query @"
DO `$`$ BEGIN FOR n IN 1..$Tables LOOP $create; END LOOP; END `$`$
"@
    foreach ($size in $Megabytes) {
        $null = Set-PostgresqlData -Demo $Demo -Megabytes $size
        $queries = 'VACUUM (FREEZE, ANALYZE)', 'CHECKPOINT', 'SELECT sum(pg_database_size(oid)) FROM pg_database'
        $bytes = [long](Invoke-PostgresqlQuery -Demo $Demo -Node $Demo.Hosts[0] -Query $queries)
        foreach ($round in 1..$Rounds) {
            Publish-StandbyRelease -Demo $Demo -Release $newer
            Measure-CopyRound -Demo $Demo -Bytes $bytes -Port 5432 -PeerName 'pg_basebackup and pg_upgrade' `
                -Peer ($peer + $programs + 0 + $Demo.Hosts[0].Address)
        }
        Assert-PostgresqlData -Demo $Demo
    }
}

function Measure-MariadbCopy {
    param([pscustomobject] $Demo, [int] $Rounds, [int[]] $Megabytes, [int] $Tables)
    Start-CutoverFleet -Demo $Demo
    Start-CutoverService -Demo $Demo -Release (New-CutoverRelease -Demo $Demo -Version '1.0') -Megabytes 1
    $newer, $at = (New-CutoverRelease -Demo $Demo -Version '2.0'), $Demo.Hosts[0]
    $peer = "MYSQL_PWD=$($Demo.Driver.Password)", "$PSScriptRoot/time-backup.sh", $at.Address, $at.Folder
    if ($Tables) {
        Invoke-MysqlQuery -Demo $Demo -Query "$(1..$Tables -replace '.+', 'CREATE TABLE shop.empty_$0 (id int KEY);')"
    }
    foreach ($size in $Megabytes) {
        Set-MariadbData -Demo $Demo -Megabytes $size
        $bytes = Invoke-MysqlQuery -Demo $Demo -Query 'SELECT SUM(file_size) FROM information_schema.innodb_sys_tablespaces'
        foreach ($round in 1..$Rounds) {
            Publish-StandbyRelease -Demo $Demo -Release $newer
            Measure-CopyRound -Demo $Demo -Bytes $bytes -Port 3306 -PeerName 'mariadb-backup and prepare' -Peer $peer
            # Otherwise the next round would only catch up.
            $null = Invoke-VmTestbedCommand $at 'find /var/lib/vmproxy/guests/mariadb/2.0/state/0/ -mindepth 1 -delete'
        }
        Assert-MariadbData -Demo $Demo
    }
}

# Peer has the arguments of env for a command that prints its time in milliseconds.
function Measure-CopyRound {
    param([pscustomobject] $Demo, [long] $Bytes, [int] $Port, [string] $PeerName, [string[]] $Peer)
    $on = @{ Application = $Demo.Application; Node = $Demo.VmNodes }
    Start-Workload -Demo $Demo -Endpoint (Get-CutoverEndpoint $Demo | Where-Object port -EQ $Port) -IntervalMilliseconds 100 `
        -RequestTimeoutSeconds $Demo.TimeoutSeconds
    Wait-Workload -Demo $Demo
    $peerSeconds = @(Invoke-Tool env @Peer)[-1] / 1000
    $copy = Measure-Copy -Demo $Demo

    Set-WorkloadStage -Demo $Demo -Name 'switches' -Switches 2
    $null = Switch-AppVersion @on -Version 2.0 -MaxPause $BenchmarkPauseLimit 6>$null
    $forward = Get-LastPause -Demo $Demo -Version 2.0
    $null = Invoke-Driver -Demo $Demo -Step AssertData
    Wait-Condition -Demo $Demo -What '1.0 follows' -Condition { (Get-AppTraffic @on).RollbackReady }
    $rollback = Measure-Command { Undo-AppUpgrade @on -Version 2.0 -Force 6>$null }
    $back = Get-LastPause -Demo $Demo -Version 1.0
    Wait-Workload -Demo $Demo
    Assert-History -Report (Complete-Workload -Demo $Demo)

    $case = "$($Demo.Title), $([int]($Bytes / 1MB)) MB"
    Write-Done -Demo $Demo "Measured $case"
    New-Sample -Table "Copy of $($Demo.Title)" -Case $case -Values ([ordered]@{
            'copy (s)' = $copy.Seconds; 'before verification (s)' = $copy.Unverified; "$PeerName (s)" = $peerSeconds
            'disk (% of the data)' = 100 * $copy.Disk / $Bytes; 'largest recipe process (MB)' = $copy.Memory / 1MB
        })
    New-Sample -Table 'Switches after the copy' -Case $case -Values ([ordered]@{
            'pause (ms)' = $forward.PauseMs; 'rollback command (s)' = $rollback.TotalSeconds; 'its pause (ms)' = $back.PauseMs
        })
}

# Returns a copy's time, also until its comparison begins, the most disk space that it took, and a recipe's peak memory.
function Measure-Copy {
    param([pscustomobject] $Demo)
    $disk = [IO.DriveInfo]::new($Demo.Hosts[0].Folder)
    $free, $usage = $disk.AvailableFreeSpace, @{ Disk = 0; Memory = 0; Unverified = $null }
    $shell = [powershell]::Create()
    try {
        $null = $shell.AddCommand('Import-Module').AddArgument((Get-Command Switch-AppVersion).Module.Path).Invoke()
        $shell.Commands.Clear()
        $on = @{ Application = $Demo.Application; Version = '2.0'; Node = $Demo.VmNodes; CopyOnly = $true; ErrorAction = 'Stop' }
        $clock = [Diagnostics.Stopwatch]::StartNew()
        $copy = $shell.AddCommand('Switch-AppVersion').AddParameters($on).BeginInvoke()
        for ($round = 1; -not $copy.AsyncWaitHandle.WaitOne(100); $round++) {
            if ($shell.Streams.Progress.ReadAll() | Where-Object StatusDescription -Match 'Comparing|Verifying') {
                $usage.Unverified ??= $clock.Elapsed.TotalSeconds
            }
            if ($round % 10) { continue }
            $usage.Disk = $usage.Disk, ($free - $disk.AvailableFreeSpace) | Sort-Object -Bottom 1
            $usage.Memory = @($usage.Memory) + (Get-Process vmrecipe | ForEach-Object PeakWorkingSet64) | Sort-Object -Bottom 1
        }
        $usage.Seconds = $clock.Elapsed.TotalSeconds
        $null = $shell.EndInvoke($copy)
        # A short comparison may end between two progress reports.
        $usage.Unverified ??= $usage.Seconds
        $usage
    }
    finally { $shell.Dispose() }
}
