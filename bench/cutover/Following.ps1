# Measures what a follower costs the active server. The first node's old version follows, and the second node's is stopped.

function Measure-Following {
    param([pscustomobject] $Demo, [int] $Rounds)
    Start-CutoverFleet -Demo $Demo
    $followed, $alone = $Demo.VmNodes
    Start-CutoverService -Demo $Demo -Release (New-CutoverRelease -Demo $Demo -Version '1.0') -Megabytes 1
    foreach ($node in $Demo.Hosts) { $null = Invoke-WriteLoad -Demo $Demo -Address $node.Address -Prepare }
    Publish-StandbyRelease -Demo $Demo -Release (New-CutoverRelease -Demo $Demo -Version '2.0')
    $null = Switch-AppVersion $Demo.Application 2.0 -Node $Demo.VmNodes -MaxPause $BenchmarkPauseLimit 6>$null
    $null = Stop-AppVersion $Demo.Application 1.0 -Node $alone -NotObsolete -Force -Accept Access, Loss, WrongResult 6>$null
    foreach ($round in 1..$Rounds) {
        $rates, $disks = (0, 0), (0, 0)
        foreach ($index in $round % 2 ? (0, 1) : (1, 0)) {
            $idleSince = [DateTimeOffset]::Now
            Wait-Condition -Demo $Demo -What '1.0 has caught up' -Condition {
                $traffic = Get-AppTraffic $Demo.Application -Node $followed
                $traffic.RollbackReady -and $traffic.RollbackReadyAt -gt $idleSince -and $traffic.RollbackLagBytes -lt 1MB
            }
            $at = $Demo.Hosts[$index]
            Invoke-Tool (Join-Path $PSScriptRoot 'pin-guests.sh') 2.0 $at.Address $Demo.Hosts[1 - $index].Address
            $rates[$index] = Invoke-WriteLoad -Demo $Demo -Address $at.Address
            $folder = "$($at.Folder)/var/lib/vmproxy/guests/$($Demo.Application)" + ($index ? '/2.0' : '')
            # Files come and go while du reads.
            $disks[$index] = [int]((du -sm $folder 2>$null) -split '\s')[0]
        }
        New-Sample -Table 'The cost of a follower' -Case $Demo.Title -Values ([ordered]@{
                'transactions per second, alone' = $rates[1]; 'followed' = $rates[0]; 'ratio (%)' = 100 * $rates[0] / $rates[1]
                'disk, alone (MB)' = $disks[1]; 'both versions (MB)' = $disks[0]
            })
    }
}

# Returns the transactions per second of pgbench or sysbench, on core 0. A run spans three runs of the follow hook.
function Invoke-WriteLoad {
    param([pscustomobject] $Demo, [string] $Address, [switch] $Prepare)
    $password = $Demo.Driver.Password
    if ($Demo.Application -eq 'postgresql') {
        $pgbench = Join-Path (Get-DemoProgram -Demo $Demo -Version 2.0) 'pgbench'
        $arguments = $Prepare ? ('--initialize', '--quiet', '--scale=10') : ('--no-vacuum', '--client=4', '--time=30')
        $command = @("PGPASSWORD=$password", $pgbench, "--host=$Address", '--username=postgres') + $arguments + 'shop'
        $pattern = '^tps = ([\d.]+)'
    }
    else {
        $command = 'sysbench', 'oltp_write_only', "--mysql-host=$Address", '--mysql-user=root', "--mysql-password=$password",
            '--mysql-db=shop', '--table-size=500000', '--threads=4', '--time=30', ($Prepare ? 'prepare' : 'run')
        $pattern = 'transactions: +\d+ +\(([\d.]+)'
    }
    $output = Invoke-Tool taskset --cpu-list 0 env @command
    if (-not $Prepare) { [double]($output | Select-String -Pattern $pattern).Matches[0].Groups[1].Value }
}
