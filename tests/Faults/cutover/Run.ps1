# A cutover run: a switch with a fault, recovery, and a switch without a fault, all in one checked history.

function Invoke-CutoverPlan {
    param([pscustomobject] $Fleet, [pscustomobject] $Run)
    $demo = $Fleet.Demo
    if ((Wait-FleetSettled -Fleet $Fleet) -ne $Run.From) {
        Invoke-FleetSwitch -Fleet $Fleet -Coordinator $Run.Coordinator -Version $Run.From
    }
    $interval = $Fleet.Scenario['Pause'] ?? $Fleet.Scenario.Faults[$Run.Fault]['IntervalMilliseconds'] ??
        $Fleet.Scenario['IntervalMilliseconds'] ?? 25
    # A fleet with its own endpoints has no driver, and so no sample data.
    $own = $Fleet.PSObject.Properties['Endpoints']?.Value
    Start-Workload -Demo $demo -Endpoint ($own ?? (Get-FaultEndpoint $demo)) -IntervalMilliseconds $interval `
        -IdleMilliseconds ($Fleet.Scenario['IdlePause'] ?? 0) -RequestTimeoutSeconds $Fleet.Timeout.TotalSeconds
    Wait-Workload -Demo $demo

    Set-WorkloadStage -Demo $demo -Name 'fault' -Switches 1 -Faults
    $active = Invoke-FaultySwitch -Fleet $Fleet -Run $Run
    if ($Fleet.Scenario['Settle']) { & $Fleet.Scenario.Settle $Fleet }
    Wait-Workload -Demo $demo -Requests 3
    Set-WorkloadStage -Demo $demo -Name 'recovered'
    Wait-Workload -Demo $demo

    Set-WorkloadStage -Demo $demo -Name 'later switch' -Switches 1
    Invoke-FleetSwitch -Fleet $Fleet -Coordinator $Run.Node -Version ($active -eq $Run.To ? $Run.From : $Run.To)
    Set-WorkloadStage -Demo $demo -Name 'after'
    Wait-Workload -Demo $demo

    $report = Complete-Workload -Demo $demo -Clustered
    $Run.Writes = ($report.Stages | Measure-Object Writes -Sum).Sum
    Assert-History -Report $report
    Assert-ServingVersion -Run $Run -Report $report
    if (-not $own) { $null = Invoke-Driver -Demo $demo -Step AssertData }
}

# Returns the version that is active once the fleet has recovered.
function Invoke-FaultySwitch {
    param([pscustomobject] $Fleet, [pscustomobject] $Run)
    $fault = $Fleet.Scenario.Faults[$Run.Fault]
    $Run.Gate = New-PhaseGate -Fleet $Fleet -Run $Run
    try {
        $command = Start-FleetSwitch -Fleet $Fleet -Coordinator $Run.Coordinator -Version $Run.To -MaxPause $Fleet.MaxPause
        Wait-PhaseGate -Fleet $Fleet -Run $Run -Command $command
        $inPhase = Test-GatePhase -Run $Run
        Start-Fault -Fleet $Fleet -Run $Run -Fault $fault -Target $Run
        $Run.HitPhase = $inPhase
    }
    finally { Open-PhaseGate -Run $Run }
    if ($fault['Heal']) {
        Start-Sleep -Duration $Run.Duration
        $null = & $fault.Heal $Fleet $Run $Run
    }
    $result = Wait-FleetSwitch -Fleet $Fleet -Command $command -Version $Run.To
    $Run.Notes = $result.Errors
    $Run.Outcome = $result.Active -eq $Run.To ? 'committed' : 'aborted'
    $result.Active
}

# Checks that clients changed version exactly when the nodes reported a commit.
function Assert-ServingVersion {
    param([pscustomobject] $Run, [pscustomobject] $Report)
    $before, $recovered, $after = $Report.Stages | Where-Object Stage -In 'before', 'recovered', 'after' |
        ForEach-Object { $_.Servers[0] }
    if (($before -ne $recovered) -ne ($Run.Outcome -eq 'committed') -or $recovered -eq $after) {
        throw "The cutover was $($Run.Outcome) and the next one committed, but clients saw '$before', '$recovered' and '$after'."
    }
}
