# The scenario of IrisLog, which upgrades through the gateway. ../Runner.ps1 describes scenarios.

$script:irisLogScenario = @{
    Faults = $script:faults; TimeoutSeconds = 60; Verdict = 'held'
    Deploy = 'Start-IrisLog'; Plan = 'New-FaultPlan'; Invoke = 'Invoke-RunPlan'
    Describe = 'Format-UpgradeRun'; Summarize = 'Write-UpgradeSummary'
}

# Starts version 1.0, and moves to 2.0 without a fault. Later runs are compared with what that leaves on the nodes.
function Start-IrisLog {
    param([pscustomobject] $Fleet)
    $demo = $Fleet.Demo
    $Fleet | Add-Member @{
        Names     = $demo.VmNodes.Name
        Hierarchy = New-Hierarchy -Addresses $demo.Hosts.ForEach('Address')
        # The version that every node runs between runs, and the highest number that was used.
        Version   = [version]'1.0'
        Highest   = 1
        # Versions that were undone. Their state stays on the nodes.
        Undone    = @()
        Measure   = $null
    }
    $Fleet | Add-Member HierarchyFile (Set-NodeHierarchy -Demo $demo -Hierarchy $Fleet.Hierarchy -Sense 0)
    Publish-DemoRelease -Demo $demo -Release (New-FaultRelease -Fleet $Fleet -Version 1.0)
    Invoke-RunPlan -Fleet $Fleet -Run (New-FaultPlan -Fleet $Fleet -Seed 1 -Fault @())
    $Fleet.Measure = Measure-Fleet -Fleet $Fleet
}

function Format-UpgradeRun {
    param([pscustomobject] $Run)
    $what = $Run.Strikes ? @($Run.Strikes | ForEach-Object { Format-Strike $_ }) -join '; ' : 'no fault'
    "$($Run.Old) to $($Run.New), $($Run.End): ${what}:"
}

function Write-UpgradeSummary {
    param([pscustomobject[]] $Runs)
    $strikes = foreach ($run in $Runs) {
        foreach ($strike in $run.Strikes) { [pscustomobject]@{ Fault = $strike.Fault; Held = -not $run.Failure } }
    }
    $strikes | Group-Object Fault | Sort-Object Name |
        Format-Table @{ n = 'Fault'; e = { $_.Name } }, @{ n = 'Tried'; e = { $_.Count } },
            @{ n = 'Held'; e = { @($_.Group | Where-Object Held).Count } } | Out-Host
}
