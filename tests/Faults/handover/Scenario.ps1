# The scenario of imports, restarts and exports of Debian's servers. ../Runner.ps1 describes scenarios.

$script:handoverScenario = @{
    Faults = $script:handoverFaults; TimeoutSeconds = 45; Verdict = 'passed'; Nodes = 1; Systemd = $true
    Deploy = 'Start-HostService'; Plan = 'New-HandoverPlan'; Invoke = 'Invoke-HandoverPlan'
    Describe = 'Format-HandoverRun'; Summarize = 'Write-HandoverSummary'
}

function Start-HostService {
    param([pscustomobject] $Fleet)
    $node, $password = $Fleet.Demo.Hosts[0], [guid]::NewGuid().ToString('N')
    $program = $Fleet.Demo.Application -replace 'mariadb', 'mysql'
    Invoke-HostScript -Node $node -Path "$PSScriptRoot/../use-disk.sh" -Variable @{ PROGRAM = $program }
    $schema = "$PSScriptRoot/../../../scripts/cutover/$($program -eq 'mysql' ? 'mysql' : 'postgresql')/schema.sql"
    Copy-Item "$PSScriptRoot/start-service.sh", $schema "$($node.Folder)/tmp"
    $unit, $data = Invoke-VmTestbedCommand $node "sh /tmp/start-service.sh $program $password" | Select-Object -Last 2
    $port = @{ redis = 6379; postgresql = 5432; mysql = 3306; etcd = 2379 }[$program]
    $Fleet | Add-Member @{
        Recipe     = $program
        Unit       = $unit
        # As this machine sees it.
        Data       = $node.Folder + $data
        Endpoint   = @{ address = $node.Address; port = $port; store = $node.Name; options = @{ password = $password } }
        IsImported = $false
    }
}

function Format-HandoverRun {
    param([pscustomobject] $Run)
    $fault = $Run.Fault -eq 'unit-started' ? "unit-started (systemctl $($Run.Verb))" : $Run.Fault
    "$($Run.Kind.ToLowerInvariant()), $fault in $($Run.Hit ?? "$($Run.Phase), not hit") ($($Run.Point)): $($Run.Outcome),"
}

# Counts each fault in the step that was observed when it was injected. A dash marks an impossible case.
function Write-HandoverSummary {
    param([pscustomobject[]] $Runs, [string[]] $Fault)
    $rows = foreach ($cases in Get-HandoverCase -Fault $Fault | Group-Object Kind, Fault) {
        $kind, $name = $cases.Values
        $row = [ordered]@{ Kind = $kind; Fault = $name }
        foreach ($step in $script:handoverPoints[$kind].Keys) {
            $count = @($Runs | Where-Object { $_.Kind -eq $kind -and $_.Fault -eq $name -and $_.Hit -eq $step }).Count
            $row[$step] = $count -or $step -in $cases.Group.Step ? $count : '-'
        }
        [pscustomobject]$row
    }
    $rows | Format-Table -Property * | Out-String -Width 130 | Write-Host
    $outcomes = $Runs | Group-Object Outcome | ForEach-Object { "$($_.Count) $($_.Name)" }
    Write-Host "Handovers with a fault: $($outcomes -join ', ')."
    Write-Host "$(($Runs | Measure-Object Writes -Sum).Sum) acknowledged writes were checked."
    $watched = @($Runs.Watch | Where-Object { $_ })
    if (-not $watched) { return }
    Write-Host ('The watcher saw {0} servers in {1} samples, at most {2} ms apart, and {3} violations.' -f
        @($watched | ForEach-Object { $_.Servers }).Count, ($watched | Measure-Object Samples -Sum).Sum,
        ($watched | Measure-Object LongestGapMs -Maximum).Maximum, @($watched | ForEach-Object { $_.Violations }).Count)
}
