# What the suite prints for cutover runs.

function Write-CutoverFaultResult {
    param([pscustomobject] $Result)
    $node, $coordinator = $Result.Node.Folder, $Result.Coordinator.Folder | Split-Path -Leaf
    $moment = "$($Result.Moment) $($Result.InPlan ? 'the dry run' : $Result.HookPhase ?? 'the write') on $node"
    Write-Host ('{0,6:n1} s  seed {1}, {2} to {3} by {4}, {5} in {6} ({7}): {8}, {9}' -f $Result.Clock.Elapsed.TotalSeconds,
        $Result.Seed, $Result.From, $Result.To, $coordinator, $Result.Fault, $Result.Phase, $moment, $Result.Outcome,
        ($Result.Failure ? 'FAILED' : 'passed'))
    $Result.Errors + ($Result.Failure -split "`n") | Where-Object { $_ } | ForEach-Object { Write-Host "          $_" }
}

function Save-CutoverFaultLog {
    param([pscustomobject] $Fleet, [pscustomobject] $Result, [string] $Artifacts)
    $folder = Join-Path (Convert-Path $Artifacts) "faults/$($Result.Application)-$($Result.Seed)"
    Save-CutoverEvidence -Demo $Fleet.Demo -Destination $folder
    Write-Host "          The history and the logs are in $folder"
}

# Counts only faults that were injected after the node had reached the phase. A dash marks an impossible pair.
function Get-FaultCoverage {
    param([pscustomobject[]] $Results, [string[]] $Fault = @())
    foreach ($pairs in Get-FaultPhasePair -Fault $Fault | Group-Object Fault) {
        $injected = @($Results | Where-Object { $_.HitPhase -and $_.Fault -eq $pairs.Name })
        $row = [ordered]@{ Fault = $pairs.Name }
        foreach ($phase in $script:cutoverPhases.Keys) {
            $row[$phase] = $phase -in $pairs.Group.Phase ? @($injected | Where-Object Phase -EQ $phase).Count : '-'
        }
        [pscustomobject]$row
    }
}

function Write-CutoverFaultSummary {
    param([pscustomobject[]] $Results, [string[]] $Fault = @())
    Get-FaultCoverage -Results $Results -Fault $Fault | Format-Table -Property * | Out-String -Width 130 | Write-Host
    $outcomes = $Results | Group-Object { "$($_.Outcome) $($_.To -gt $_.From ? 'forward' : 'in reverse')" }
    Write-Host "Cutovers with a fault: $(($outcomes | ForEach-Object { "$($_.Count) $($_.Name)" }) -join ', ')."
    Write-Host "$(($Results | Measure-Object Writes -Sum).Sum) acknowledged writes were checked."
    $failed = @($Results | Where-Object Failure)
    Write-Host "$($Results.Count - $failed.Count) of $($Results.Count) runs passed."
    $only = if ($Fault) { " -Fault $($Fault -join ',')" }
    foreach ($run in $failed) {
        Write-Host "Repeat a failed run: ./build.sh faults -Application $($run.Application) -Seed $($run.Seed) -Count 1$only"
    }
}
