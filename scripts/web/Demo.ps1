# The demo: upgrade, roll back, upgrade again and stop the old version, all under load.

function Invoke-WebDemo {
    param([pscustomobject] $Demo, [int] $Pause = 100, [switch] $WithoutStrategy, [switch] $Faults)
    if ($Demo.Isolation -ne 'namespace') { throw "The $($Demo.Title) demo needs -Isolation namespace." }
    Start-WebFleet -Demo $Demo
    try {
        $older, $newer = '1.0', '2.0' | ForEach-Object {
            New-WebRelease -Demo $Demo -Version $_ -WithoutStrategy:$WithoutStrategy
        }
        Publish-WebRelease -Demo $Demo -Release $older
        $null = Invoke-WebDriver -Demo $Demo -Step InitializeService -Optional
        Start-WebWorkload -Demo $Demo -IntervalMilliseconds $Pause
        Invoke-WebStage -Demo $Demo -Name 'upgrade' -Version 2.0 { Publish-WebRelease -Demo $Demo -Release $newer }
        if ($Faults) { Invoke-WebFault -Demo $Demo -Version 2.0 }
        Invoke-WebStage -Demo $Demo -Name 'rollback' -Version 1.0 {
            Undo-AppUpgrade $Demo.Application 2.0 -Node $Demo.VmNodes -Force 6>&1 | Write-PlanNote -Demo $Demo
            Write-Done -Demo $Demo 'Rolled back to 1.0'
        }
        # Each node has withdrawn the version, and the application has no peer traffic that would tell it otherwise.
        Invoke-WebStage -Demo $Demo -Name 'second upgrade' -Version 2.0 {
            $null = $newer | Publish-AppVersion -Node $Demo.VmNodes
            Wait-FleetVersion -Demo $Demo -Version 2.0
            Write-Done -Demo $Demo 'Release 2.0 serves on every node again'
        }
        Invoke-WebStage -Demo $Demo -Name 'stop' -Version 2.0 -Tolerate disconnect {
            Stop-AppVersion $Demo.Application 1.0 -Node $Demo.VmNodes -DrainSec 3 -Force 6>&1 | Write-PlanNote -Demo $Demo
            Write-Done -Demo $Demo 'Stopped 1.0'
        }
        Suspend-Workload -Demo $Demo
        Assert-VersionGone -Demo $Demo -Version 1.0
        Invoke-WebDriver -Demo $Demo -Step AssertService -Optional
        Complete-WebWorkload -Demo $Demo -GetItems { Invoke-WebDriver -Demo $Demo -Step GetOrder }
    }
    finally {
        Write-Done -Demo $Demo "The history and the logs are in $(Save-DemoEvidence $Demo "demo/$($Demo.Application)")"
    }
}

function Format-WebSummary {
    param([pscustomobject] $Summary)
    $versions = @{ Name = 'Served by'; Expression = { $_.Versions -join ', ' } }
    $Summary.Stages | Format-Table Stage, Orders, Failed, Disconnects, SlowestMs, $versions | Out-String -Width 130
    if ($Summary.Violations) { return $Summary.Violations | Format-Table Kind, Total | Out-String -Width 130 }
    "Each of the $($Summary.Acknowledged) acknowledged orders is stored exactly once."
}

function Assert-WebSummary {
    param([pscustomobject] $Summary)
    Assert-History -Report $Summary
}
