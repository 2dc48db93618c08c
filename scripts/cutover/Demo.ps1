# The demo: forward, back and forward again under load. If the driver can start a service of the host, the demo imports that
# first, and exports it in the end. A replicated topology ends with a failover instead.

# Requests per client before, between and after the switches: two of each kind.
$script:StageRequests = 22

function Invoke-CutoverDemo {
    param([pscustomobject] $Demo, [int] $Megabytes = 1, [int] $Pause = 20, [switch] $WithoutCutover, [string] $Topology)
    if ($Topology -and -not $script:Topologies.ContainsKey("$($Demo.Application) $Topology")) {
        throw "The $($Demo.Title) demo has no topology '$Topology'. See Get-Help scripts/Start-Demo.ps1 -Parameter Topology."
    }
    if ($Topology -and $Demo.Nodes -ne 3) { throw '-Topology needs three nodes.' }
    if ($WithoutCutover -and $Demo.Application -ne 'redis') { throw '-WithoutCutover needs -Application redis.' }
    if ($Demo.Isolation -ne 'namespace') { throw "The $($Demo.Title) demo needs -Isolation namespace." }
    $Demo.WithoutCutover = [bool]$WithoutCutover
    $Demo.Driver.Topology = $Topology
    # Without micromamba there is no second version, and the command would have nothing to do.
    if ($Demo.Application -eq 'postgresql' -and -not $Topology -and (Test-Micromamba)) {
        try { return Invoke-OneCommandDemo -Demo $Demo -Megabytes $Megabytes -Pause $Pause }
        finally { Write-Done -Demo $Demo "The history and the logs are in $(Save-DemoEvidence $Demo 'demo/postgresql')" }
    }
    $imports = $Demo.Driver.Imports = [bool](Find-DriverFunction -Demo $Demo -Step StartHost)
    Start-CutoverFleet -Demo $Demo -With @{ Systemd = $imports }
    try {
        if ($imports) { $unit = Start-HostService -Demo $Demo -Megabytes $Megabytes }
        else { Start-CutoverService -Demo $Demo -Release (New-CutoverRelease -Demo $Demo -Version '1.0') -Megabytes $Megabytes }
        $null = Invoke-Driver -Demo $Demo -Step StartLoad -Optional
        # In a failover, a request to the dead primary lasts until its timeout.
        $timeout = $Topology ? @{ RequestTimeoutSeconds = 30 } : @{}
        Start-Workload -Demo $Demo -Endpoint (Get-CutoverEndpoint $Demo) -IntervalMilliseconds $Pause @timeout
        Wait-Workload -Demo $Demo -Requests $script:StageRequests
        $handovers = @(if ($imports) { Import-HostService -Demo $Demo -Unit $unit })
        $newer = $imports ? (New-ReleaseAfterImport -Demo $Demo) : (New-CutoverRelease -Demo $Demo -Version '2.0')
        $switches = @(
            Invoke-DemoUpgrade -Demo $Demo -Stage 'forward' -Release $newer
            Undo-DemoUpgrade -Demo $Demo -Stage 'back'
            Invoke-DemoUpgrade -Demo $Demo -Stage 'forward again' -Release $newer
        )
        if ($Topology) { Invoke-DemoFailover -Demo $Demo }
        elseif ($imports) { $handovers += Export-HostService -Demo $Demo -Unit $unit }
        $null = Invoke-Driver -Demo $Demo -Step CompleteLoad -Optional
        $report = Complete-Workload -Demo $Demo
        [pscustomobject]@{
            Application = $Demo.Application; Nodes = $Demo.Nodes; Switches = $switches; Handovers = $handovers
            Stages = $report.Stages; Violations = $report.Violations
        }
    }
    finally {
        if ($Demo.Driver['Load']) { $Demo.Driver.Load.Kill($true) }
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

function Invoke-DemoFailover {
    param([pscustomobject] $Demo)
    Set-WorkloadStage -Demo $Demo -Name 'failover' -Switches 1 -Faults
    $null = Invoke-Driver -Demo $Demo -Step InvokeFailover
    Wait-Workload -Demo $Demo
    Complete-DemoStage -Demo $Demo -Stage 'failover' -Version '2.0'
    Write-Done -Demo $Demo 'After the failover, the clients are served again; the sample data is intact'
}

# Lets the clients use the version that now serves, and checks the sample data and an imported service's settings.
function Complete-DemoStage {
    param([pscustomobject] $Demo, [string] $Stage, [version] $Version)
    Set-WorkloadStage -Demo $Demo -Name "after $Stage"
    Wait-Workload -Demo $Demo -Requests $script:StageRequests
    if ($Demo.WithoutCutover) { return }
    $null = Invoke-Driver -Demo $Demo -Step AssertData
    if ($Demo.Driver['Imports']) { $null = Invoke-Driver -Demo $Demo -Step AssertHost -With @{ Version = $Version } }
}

# Also returns the pause, if there was one.
function Complete-DemoSwitch {
    param([pscustomobject] $Demo, [string] $Stage, [version] $Version)
    $null = Invoke-Driver -Demo $Demo -Step AssertSwitch -Optional
    Complete-DemoStage -Demo $Demo -Stage $Stage -Version $Version
    if ($Demo.WithoutCutover) { return }
    $pause = Get-LastPause -Demo $Demo -Version $Version
    Write-Done -Demo $Demo "Switched $Stage to $Version with a pause of $($pause.PauseMs) ms; the sample data is intact"
    $pause
}

function Format-CutoverSummary {
    param([pscustomobject] $Summary)
    $servers = @{ Name = 'Served by'; Expression = { $_.Servers -join ', ' } }
    ($Summary.Switches | Format-Table | Out-String -Width 130).TrimEnd()
    if ($Summary.Handovers) { ($Summary.Handovers | Format-Table | Out-String -Width 130).TrimEnd() }
    $Summary.Stages | Format-Table Stage, Requests, Writes, Errors, SlowestMs, $servers | Out-String -Width 130
    if ($Summary.Violations) { return $Summary.Violations | Format-Table Kind, Total | Out-String -Width 130 }
    $writes = ($Summary.Stages | Measure-Object Writes -Sum).Sum
    "None of $writes acknowledged writes was lost or applied twice. No read was stale, and no lock had two holders."
    $outages = $Summary.Stages.Stage -contains 'failover' ? 'failover' : 'reboots'
    if ($Summary.Stages.Stage -contains 'leader changes') { $outages += " and the import's leader changes" }
    "$($Summary.Handovers ? "Outside the $outages, new" : 'New') connections saw no error. " +
    "Each pooled connection reconnected at most once per switch$($Summary.Handovers ? ' or handover' : '')."
}

function Assert-CutoverSummary {
    param([pscustomobject] $Summary)
    Assert-History -Report $Summary
}
