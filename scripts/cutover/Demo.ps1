# The demo: forward, back and forward again under load.

# Requests per client before, between and after the switches.
$script:StageRequests = 50

function Invoke-CutoverDemo {
    param([pscustomobject] $Demo, [int] $Megabytes = 1, [int] $Pause = 20, [switch] $WithoutCutover)
    if ($WithoutCutover -and $Demo.Application -ne 'redis') { throw '-WithoutCutover needs -Application redis.' }
    if ($Demo.Isolation -ne 'namespace') { throw "The $($Demo.Title) demo needs -Isolation namespace." }
    $Demo.WithoutCutover = [bool]$WithoutCutover
    Start-CutoverFleet -Demo $Demo
    try {
        $older, $newer = '1.0', '2.0' | ForEach-Object { New-CutoverRelease -Demo $Demo -Version $_ }
        Start-CutoverService -Demo $Demo -Release $older -Megabytes $Megabytes
        Start-Workload -Demo $Demo -Endpoint (Get-CutoverEndpoint $Demo) -IntervalMilliseconds $Pause
        Wait-Workload -Demo $Demo -Requests $script:StageRequests
        $switches = @(
            Invoke-DemoUpgrade -Demo $Demo -Stage 'forward' -Release $newer
            Undo-DemoUpgrade -Demo $Demo -Stage 'back'
            Invoke-DemoUpgrade -Demo $Demo -Stage 'forward again' -Release $newer
        )
        $report = Complete-Workload -Demo $Demo
        [pscustomobject]@{
            Application = $Demo.Application; Nodes = $Demo.Nodes; Switches = $switches
            Stages = $report.Stages; Violations = $report.Violations
        }
    }
    finally {
        Write-Done -Demo $Demo "The history and the logs are in $(Save-DemoEvidence $Demo "demo/$($Demo.Application)")"
    }
}

function Invoke-DemoUpgrade {
    param([pscustomobject] $Demo, [string] $Stage, [psobject] $Release)
    if ($Demo.WithoutCutover) {
        Set-WorkloadStage -Demo $Demo -Name $Stage -Switches 1
        Publish-DemoRelease -Demo $Demo -Release $Release
    }
    else {
        Publish-StandbyRelease -Demo $Demo -Release $Release
        Set-WorkloadStage -Demo $Demo -Name $Stage -Switches 1
        Switch-AppVersion $Demo.Application $Release.Version -Node $Demo.VmNodes 6>&1 | Write-PlanNote -Demo $Demo
    }
    Complete-DemoSwitch -Demo $Demo -Stage $Stage -Version $Release.Version
}

function Undo-DemoUpgrade {
    param([pscustomobject] $Demo, [string] $Stage)
    Set-WorkloadStage -Demo $Demo -Name $Stage -Switches 1
    Undo-AppUpgrade $Demo.Application '2.0' -Node $Demo.VmNodes -Force 6>&1 | Write-PlanNote -Demo $Demo
    Complete-DemoSwitch -Demo $Demo -Stage $Stage -Version '1.0'
}

# Lets the clients use the version that is now active, checks the sample data, and returns the pause if there was one.
function Complete-DemoSwitch {
    param([pscustomobject] $Demo, [string] $Stage, [version] $Version)
    Set-WorkloadStage -Demo $Demo -Name "after $Stage"
    Wait-Workload -Demo $Demo -Requests $script:StageRequests
    if ($Demo.WithoutCutover) { return }
    $pause = Get-LastPause -Demo $Demo -Version $Version
    $null = Invoke-Driver -Demo $Demo -Function 'Assert-*Data'
    Write-Done -Demo $Demo "Switched $Stage to $Version with a pause of $($pause.PauseMs) ms; the sample data is intact"
    $pause
}

function Format-CutoverSummary {
    param([pscustomobject] $Summary)
    $servers = @{ Name = 'Served by'; Expression = { $_.Servers -join ', ' } }
    ($Summary.Switches | Format-Table | Out-String -Width 130).TrimEnd()
    $Summary.Stages | Format-Table Stage, Requests, Writes, Errors, SlowestMs, $servers | Out-String -Width 130
    if ($Summary.Violations) { return $Summary.Violations | Format-Table Kind, Total | Out-String -Width 130 }
    $writes = ($Summary.Stages | Measure-Object Writes -Sum).Sum
    "None of $writes acknowledged writes was lost or applied twice. No read was stale, and no lock had two holders."
    'New connections saw no error. Each pooled connection reconnected at most once per switch.'
}

function Assert-CutoverSummary {
    param([pscustomobject] $Summary)
    Assert-History -Report $Summary
}
