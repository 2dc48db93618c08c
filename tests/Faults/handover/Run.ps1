# A handover run: a handover with a fault, recovery, and a handover without a fault, all in one history and under one watcher.

function Invoke-HandoverPlan {
    param([pscustomobject] $Fleet, [pscustomobject] $Run)
    $watcher = Start-HandoverTool watch $Run.Node.Folder, $Fleet.Data
    $problems = @()
    try { Invoke-HandoverUnderLoad -Fleet $Fleet -Run $Run }
    catch { $problems += "$_" }
    finally {
        $watcher.StandardInput.Close()
        $Run.Watch = $watcher.StandardOutput.ReadToEnd() | ConvertFrom-Json
        $watcher.Dispose()
    }
    $problems = @($Run.Watch.Violations) + $problems
    if (-not $problems -and $Run.Watch.Servers.Count -lt 2) { $problems += 'The watcher has not seen the server change.' }
    if ($problems) { throw ($problems -join "`n") }
}

function Invoke-HandoverUnderLoad {
    param([pscustomobject] $Fleet, [pscustomobject] $Run)
    $demo = $Fleet.Demo
    if ($Fleet.IsImported -eq ($Run.Kind -eq 'Import')) {
        Invoke-Handover -Fleet $Fleet -Kind ($Fleet.IsImported ? 'Export' : 'Import')
    }
    Start-Workload -Demo $demo -Endpoint $Fleet.Endpoint -IntervalMilliseconds 40 `
        -RequestTimeoutSeconds (15 * $Fleet.TimeoutFactor)
    Wait-Workload -Demo $demo

    Set-WorkloadStage -Demo $demo -Name 'fault' -Switches 1 -Faults
    Invoke-FaultyHandover -Fleet $Fleet -Run $Run
    Wait-Workload -Demo $demo -Requests 3
    Set-WorkloadStage -Demo $demo -Name 'recovered'
    Wait-Workload -Demo $demo

    Set-WorkloadStage -Demo $demo -Name 'later handover' -Switches 1
    Invoke-Handover -Fleet $Fleet -Kind ($Run.Kind -eq 'Restart' ? 'Restart' : $Fleet.IsImported ? 'Export' : 'Import')
    Set-WorkloadStage -Demo $demo -Name 'after'
    Wait-Workload -Demo $demo

    $report = Complete-Workload -Demo $demo
    $Run.Writes = ($report.Stages | Measure-Object Writes -Sum).Sum
    Assert-History -Report $report
}

function Invoke-FaultyHandover {
    param([pscustomobject] $Fleet, [pscustomobject] $Run)
    $fault = $script:handoverFaults[$Run.Fault]
    $with = @{}
    # Only a failure leads to Revert. There too, it is a next server that hangs.
    if ($Run.Phase -eq 'Revert' -or $Run.Fault -eq 'never-healthy') { $with.TimeoutSec = 5 * $Fleet.TimeoutFactor }
    if ($Run.Point -eq 'observation') { $with.ObserveSec = 4 * $Fleet.TimeoutFactor }
    $folder = (New-Item -ItemType Directory -Path (Join-Path $Fleet.Demo.Folder 'gate')).FullName
    $gate = Start-HandoverTool gate $Run.Point, $Run.Phase, $Run.Node.Folder, $Fleet.Data, "$folder/reached"
    $Run.Gate = @{ Folder = $folder; Process = $gate }
    try {
        $command = Start-Handover -Fleet $Fleet -Kind $Run.Kind -With $with
        Wait-PhaseGate -Fleet $Fleet -Run $Run -Command $command
        $step = [IO.File]::ReadAllText("$folder/reached")
        $held = Get-NodeHandover -Node $Run.Node
        $shown = $step -in 'Stop', 'Start' -or $Run.Point -eq 'second_write' ? 'Pause' : $step
        if (-not $step -or $held.state -notin 'Running', 'Reverting' -or $held.step -ne $shown) {
            throw "No fault was injected: the gate saw the step '$step', then it was $($held.state) in $($held.step)."
        }
        if (@(& $fault.Inject $Fleet $Run $Run).Where({ $_ -is [bool] -and -not $_ }).Count) {
            throw "The fault found no process to kill in $step."
        }
        $Run.Hit = $step
        Start-Sleep -Duration $Run.Duration
    }
    finally { Open-PhaseGate -Run $Run }
    if ($fault['Heal']) { $null = & $fault.Heal $Fleet $Run $Run }
    $Run.Notes = @(Wait-HandoverCommand -Fleet $Fleet -Command $command)
    Wait-HandoverSettled -Fleet $Fleet
    $ended = Get-NodeHandover -Node $Run.Node
    if ($ended.id -ne $held.id) { throw 'The node has forgotten the handover.' }
    $Run.Outcome = $ended.state -eq 'Succeeded' ? 'completed' : 'reverted'
    if (-not $Run.Notes -and $Run.Outcome -eq 'reverted') { throw 'The cmdlet reported success, but the handover was reverted.' }
}

# Starts gate.py or watch.py, and returns the process once it is at work.
function Start-HandoverTool {
    param([string] $Name, [string[]] $Arguments)
    $process = Start-DemoPython -Arguments (@("tests.Faults.handover.$Name") + $Arguments)
    if ($process.StandardOutput.ReadLine() -ne 'armed') { throw "$Name.py did not start. See the error above." }
    $process
}
