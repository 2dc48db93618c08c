# A run: the fleet moves to the next version under load, a fault strikes, and the old version ends, or the new one is undone.

function Invoke-RunPlan {
    param($Fleet, $Run)
    $Fleet.Highest = $Run.New.Major
    $release = New-FaultRelease -Fleet $Fleet -Version $Run.New -Predecessor $Run.Old
    Start-RunClient -Fleet $Fleet -Run $Run

    $publish = { param($path, $node) Publish-AppVersion -Path $path -Node $node -Confirm:$false }
    Invoke-Phase -Fleet $Fleet -Run $Run -Phase publish -What "publishing $($Run.New)" -Command $publish `
        -Arguments $release.Path, $Fleet.Names[$Run.Publisher] `
        -Until { Get-NodeVersion $Fleet.Demo.Hosts[$Run.Publisher] | Where-Object version -EQ "$($Run.New)" }
    Invoke-Phase -Fleet $Fleet -Run $Run -Phase spread -What "the upgrade to $($Run.New)" `
        -Until { Test-FleetRunning -Fleet $Fleet -Version $Run.New }
    if ($Run.End -eq 'undo') { Undo-RunUpgrade -Fleet $Fleet -Run $Run } else { Stop-RunVersion -Fleet $Fleet -Run $Run }

    $report = Stop-DemoClient -Demo $Fleet.Demo
    Add-PhaseTime -Run $Run -Phase 'read back'
    Assert-RunHeld -Fleet $Fleet -Run $Run -Report $report
}

# Starts the load: a reading a node five times a second, and queries through all nodes without pause.
function Start-RunClient {
    param($Fleet, $Run)
    Start-DemoClient -Demo $Fleet.Demo -Program 'irislog/1.0/irislog' -Arguments @(
        'client', '--concurrency', 2, '--pause', 50, '--sense', 200, '--port', 8021, '--hierarchy', $Fleet.HierarchyFile)
    $Run.Clock.Start()
    $Run.Started = [Diagnostics.Stopwatch]::GetTimestamp() / [Diagnostics.Stopwatch]::Frequency - $Run.Clock.Elapsed.TotalSeconds
    Wait-DemoClient -Demo $Fleet.Demo -Kind 'sensed' -Until { $_.readings -ge 1 } -What 'readings'
}

function Stop-RunVersion {
    param($Fleet, $Run)
    $stop = {
        param($node, $version)
        Stop-AppVersion -Node $node -Application irislog -Version $version -DrainSec 0 -RemoveState -Confirm:$false
    }
    Invoke-Phase -Fleet $Fleet -Run $Run -Phase stop -What "stopping $($Run.Old)" -Command $stop `
        -Arguments $Fleet.Names, $Run.Old -Until { Test-FleetState -Fleet $Fleet -Version $Run.Old -State Obsolete }
    foreach ($other in $Run.Others) {
        Invoke-Phase -Fleet $Fleet -Run $Run -Phase others -What "stopping $other" -Command $stop `
            -Arguments $Fleet.Names, $other -Until { Test-FleetState -Fleet $Fleet -Version $other -State Obsolete }
    }
    $Fleet.Version = $Run.New
}

function Undo-RunUpgrade {
    param($Fleet, $Run)
    # A fault can make the old version miss writes. The run checks what clients see.
    $undo = { param($node, $version) Undo-AppUpgrade -Node $node -Application irislog -Version $version -Force -AcceptDataLoss }
    Invoke-Phase -Fleet $Fleet -Run $Run -Phase undo -What "undoing $($Run.New)" -Command $undo `
        -Arguments $Fleet.Names, $Run.New -Until {
        (Test-FleetState -Fleet $Fleet -Version $Run.New -State Withdrawn) -and
        (Test-FleetRunning -Fleet $Fleet -Version $Run.Old)
    }
    $Fleet.Undone += $Run.New
}

# A phase: an operator's command, if it has one, the strikes that the plan has for it, and the state that it must reach.
function Invoke-Phase {
    param(
        $Fleet, $Run, [string] $Phase, [string] $What, [scriptblock] $Command, [object[]] $Arguments = @(), [scriptblock] $Until
    )
    $strikes = @($Run.Strikes | Where-Object Phase -EQ $Phase)
    foreach ($strike in $strikes) { Invoke-FaultPart -Fleet $Fleet -Run $Run -Strike $strike -Part Before }
    $started = if ($Command) { Start-OperatorCommand -Fleet $Fleet -Command $Command -Arguments $Arguments }
    foreach ($strike in $strikes) {
        if ($Phase -eq 'spread') { Wait-UpgradeStep -Fleet $Fleet -Node $strike.Node -Version $Run.New -Step $strike.Step }
        Start-Sleep -Milliseconds $strike.Delay
        Invoke-Strike -Fleet $Fleet -Run $Run -Strike $strike
    }
    if ($Command) {
        $about = @{ What = $What; Started = $started; Command = $Command; Arguments = $Arguments; Until = $Until }
        Complete-OperatorCommand -Fleet $Fleet -Run $Run @about
    }
    else {
        Wait-Condition -Demo $Fleet.Demo -What $What -Condition $Until
    }
    foreach ($strike in $strikes) { Invoke-FaultPart -Fleet $Fleet -Run $Run -Strike $strike -Part After }
    if ($Phase -ne 'publish') { Resume-AwayNode -Fleet $Fleet -Run $Run }
    Add-PhaseTime -Run $Run -Phase $Phase
}

# The first note lists when each phase ended.
function Add-PhaseTime {
    param([pscustomobject] $Run, [string] $Phase)
    $Run.Notes[0] = ('{0}, {1} until {2:n1} s' -f $Run.Notes[0], $Phase, $Run.Clock.Elapsed.TotalSeconds).TrimStart(', ')
}

# Strikes. The client asks for no readings of a node that is away: no other node has them.
function Invoke-Strike {
    param($Fleet, $Run, $Strike)
    $away = $script:faults[$Strike.Fault]['Away']
    if ($away) { Suspend-Query -Demo $Fleet.Demo -Node $Strike.Node }
    $Strike.Begun = $Run.Clock.Elapsed.TotalSeconds
    Start-Fault -Fleet $Fleet -Run $Run -Fault $script:faults[$Strike.Fault] -Target $Strike
    Invoke-FaultPart -Fleet $Fleet -Run $Run -Strike $Strike -Part Heal
    $Strike.Ended = $Run.Clock.Elapsed.TotalSeconds
    $Strike.IsAway = $away
}

# Ends the absence of nodes. What only the new version got while the old one was away can be read through any node once all nodes
# read from the new one.
function Resume-AwayNode {
    param($Fleet, $Run)
    $away = @($Run.Strikes | Where-Object IsAway)
    if ($away) {
        Wait-Condition -Demo $Fleet.Demo -What "reads from $($Run.New) at every node" `
            -Condition { Test-FleetRead -Fleet $Fleet -Version $Run.New }
    }
    foreach ($strike in $away) {
        Resume-Query -Demo $Fleet.Demo -Node $strike.Node -Hierarchy $Fleet.Hierarchy
        $strike.IsAway = $false
    }
}

function Invoke-FaultPart {
    param($Fleet, $Run, $Strike, [string] $Part)
    $do = $script:faults[$Strike.Fault][$Part]
    if ($do) { & $do $Fleet $Run $Strike }
}
