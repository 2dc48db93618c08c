# The scenario of Redis, PostgreSQL and etcd, which cut over with their recipes. ../Runner.ps1 describes scenarios.

$script:cutoverScenario = @{
    Faults = $script:cutoverFaults; TimeoutSeconds = 240; Verdict = 'passed'
    Deploy = 'Start-GatedRelease'; Plan = 'New-CutoverPlan'; Invoke = 'Invoke-CutoverPlan'
    Describe = 'Format-CutoverRun'; Summarize = 'Write-CutoverSummary'
}

# Starts both releases with gates around their hooks. 1.0 has the sample data and the clients.
function Start-GatedRelease {
    param([pscustomobject] $Fleet)
    $demo = $Fleet.Demo
    $demo.Driver.Crashes = $true
    $Fleet | Add-Member @{
        # Short, because some faults must outlast it.
        MaxPause = [timespan]::FromSeconds($Fleet.TimeoutFactor * ($demo.Application -eq 'redis' ? 5 : 20))
        # For requests, and for the pause of a switch without a fault.
        Timeout  = [timespan]::FromSeconds($Fleet.TimeoutFactor * ($demo.Application -eq 'redis' ? 15 : 40))
    }
    Set-ClientPath -Node $demo.Hosts[1] -Routed
    Initialize-CutoverFleet -Demo $demo
    $older, $newer = foreach ($version in '1.0', '2.0') {
        $parameters = Add-HookGate -Demo $demo -Parameters (Initialize-CutoverRelease -Demo $demo -Version $version)
        $parameters.Clustered = $true
        New-AppRelease @parameters
    }
    Start-CutoverService -Demo $demo -Release $older -Megabytes 1
    # Redis 7.0 does not flush ACL SAVE, so a power cut would take the sample's user also without a cutover.
    $guests = $demo.Hosts.Folder | Join-Path -ChildPath 'var/lib/vmproxy/guests'
    Invoke-Tool find @guests -name '*.acl' -exec sync '{}' +
    Publish-StandbyRelease -Demo $demo -Release $newer
}

function Format-CutoverRun {
    param([pscustomobject] $Run)
    $node, $coordinator = $Run.Node.Folder, $Run.Coordinator.Folder | Split-Path -Leaf
    $moment = "$($Run.Moment) $($Run.InPlan ? 'the dry run' : $Run.HookPhase ?? 'the write') on $node"
    "$($Run.From) to $($Run.To) by $coordinator, $($Run.Fault) in $($Run.Phase) ($moment): $($Run.Outcome),"
}

# Counts only faults that were injected after the node had reached the phase. A dash marks an impossible pair.
function Get-FaultCoverage {
    param([pscustomobject[]] $Runs, [string[]] $Fault)
    foreach ($pairs in Get-FaultPhasePair -Fault $Fault | Group-Object Fault) {
        $injected = @($Runs | Where-Object { $_.HitPhase -and $_.Fault -eq $pairs.Name })
        $row = [ordered]@{ Fault = $pairs.Name }
        foreach ($phase in $script:cutoverPhases.Keys) {
            $row[$phase] = $phase -in $pairs.Group.Phase ? @($injected | Where-Object Phase -EQ $phase).Count : '-'
        }
        [pscustomobject]$row
    }
}

function Write-CutoverSummary {
    param([pscustomobject[]] $Runs, [string[]] $Fault)
    Get-FaultCoverage -Runs $Runs -Fault $Fault | Format-Table -Property * | Out-String -Width 130 | Write-Host
    $outcomes = $Runs | Group-Object { "$($_.Outcome) $($_.To -gt $_.From ? 'forward' : 'in reverse')" }
    Write-Host "Cutovers with a fault: $(($outcomes | ForEach-Object { "$($_.Count) $($_.Name)" }) -join ', ')."
    Write-Host "$(($Runs | Measure-Object Writes -Sum).Sum) acknowledged writes were checked."
}
