# Runs seeds of a scenario, and reports them. A scenario has
#   Faults          its faults by name
#   TimeoutSeconds  the time limit of each wait
#   Verdict         the word for a run that did not fail
#   Nodes, Systemd  optional: the number of nodes if it is not three, and whether they boot with systemd
# and names these functions:
#   Deploy     ($Fleet) starts the application on a new fleet
#   Plan       ($Fleet, $Seed, $Fault) returns a run with Seed, Clock, Notes and Failure; the same seed gives the same plan
#   Invoke     ($Fleet, $Run) makes the run, and throws if it fails
#   Describe   ($Run) returns the plan and its outcome in one line
#   Summarize  ($Runs, $Fault) prints which faults were injected

$script:topologyScenarios = @{
    'redis replicas'     = 'Get-RedisReplicasScenario'
    'redis sentinel'     = 'Get-RedisSentinelScenario'
    'redis cluster'      = 'Get-RedisClusterScenario'
    'postgresql patroni' = 'Get-PostgresqlPatroniScenario'
    'etcd tls'           = 'Get-EtcdTlsScenario'
    'mysql replicas'     = 'Get-MysqlReplicasScenario'
    'mariadb replicas'   = 'Get-MariadbReplicasScenario'
}
'redis', 'postgresql', 'etcd', 'mariadb' | ForEach-Object { $script:topologyScenarios["$_ single"] = 'Get-SingleServerScenario' }

# Returns whether every run passed. Start-FaultSuite.ps1 describes the parameters.
function Invoke-FaultSuite {
    param(
        [string] $Application, [int] $Seed, [int] $Count, [int] $Minutes, [string[]] $Fault, [switch] $Calm,
        [int] $RunsPerFleet, [string] $Artifacts, [double] $TimeoutFactor, [switch] $Handovers, [string] $Topology, [int] $Nodes,
        [int] $Pause,
        # With -Pause: as Start-Workload's -IdleMilliseconds.
        [int] $IdlePause
    )
    $isCutover = $Application -ne 'irislog'
    if ($Handovers -and $Application -in 'irislog', 'mysql') { throw '-Handovers needs redis, postgresql, etcd or mariadb.' }
    $scenario = $Handovers ? $script:handoverScenario : $isCutover ? $script:cutoverScenario : $script:irisLogScenario
    if ($Topology) {
        if ($Handovers) { throw '-Topology cannot be combined with -Handovers.' }
        $getScenario = $script:topologyScenarios["$Application $Topology"]
        if (-not $getScenario) { throw "The fault suite has no topology '$Topology' for $Application." }
        $scenario = & $getScenario
    }
    if ($Nodes) {
        if ($scenario -ne $script:cutoverScenario) { throw '-Nodes needs a recipe, without -Handovers or -Topology.' }
        $scenario = $scenario + @{ Nodes = $Nodes }
    }
    if ($Pause) {
        if ($Handovers -or -not $isCutover) { throw '-Pause needs a recipe, without -Handovers.' }
        $scenario = $scenario + @{ Pause = $Pause; IdlePause = $IdlePause }
    }
    if ($Calm -and $isCutover) { throw "-Calm needs -Application irislog. For cutovers without faults, run './build.sh demo'." }
    $known = @($scenario.Faults.Keys)
    $unknown = @($Fault | Where-Object { $_ -notin $known })
    if ($unknown) { throw "There is no fault '$unknown'. There are: $($known -join ', ')." }
    $chosen = @(if (-not $Calm) { $Fault ? $Fault : $known })

    $runs = [Collections.Generic.List[object]]::new()
    $clock = [Diagnostics.Stopwatch]::StartNew()
    $fleet = $null
    try {
        while ($Minutes ? $clock.Elapsed.TotalMinutes -lt $Minutes : $runs.Count -lt $Count) {
            if (-not $fleet) {
                $fleet = New-FaultFleet -Scenario $scenario -Application $Application -Artifacts $Artifacts -Factor $TimeoutFactor
                Start-FaultFleet -Fleet $fleet
            }
            $run = Invoke-FaultRun -Fleet $fleet -Seed ($Seed + $runs.Count) -Fault $chosen
            $runs.Add($run)
            if ($Calm) { Write-Host "          $(Format-FleetSize $fleet)" }
            if ($run.Failure) {
                $prefix = $Handovers ? "$Application-handover-" : $isCutover ? "$Application-" : ''
                $folder = Save-DemoEvidence $fleet.Demo "faults/$prefix$($run.Seed)"
                Write-Host "          The history and the logs are in $folder"
            }
            if ($run.Failure -or (-not $Calm -and $runs.Count % $RunsPerFleet -eq 0)) {
                Close-FaultFleet -Fleet $fleet
                $fleet = $null
            }
        }
    }
    finally {
        if ($fleet) { Close-FaultFleet -Fleet $fleet }
        $failed = @($runs | Where-Object Failure)
        if ($runs.Count) {
            & $scenario.Summarize $runs $chosen
            Write-Host "$($runs.Count - $failed.Count) of $($runs.Count) runs $($scenario.Verdict)."
        }
        $repeat = "./build.sh faults$(if ($isCutover) { " -Application $Application" })$(if ($Handovers) { ' -Handovers' })"
        if ($Topology) { $repeat += " -Topology $Topology" }
        if ($Nodes) { $repeat += " -Nodes $Nodes" }
        if ($Pause) { $repeat += " -Pause $Pause" }
        $only = if ($Fault) { " -Fault $($Fault -join ',')" }
        foreach ($run in $failed) { Write-Host "Repeat a failed run: $repeat -Seed $($run.Seed) -Count 1$only" }
    }
    -not $failed
}

# Makes and prints the run of a seed. Returns its plan with the results.
function Invoke-FaultRun {
    param([pscustomobject] $Fleet, [int] $Seed, [string[]] $Fault)
    $scenario = $Fleet.Scenario
    $run = & $scenario.Plan $Fleet $Seed $Fault
    try { $null = & $scenario.Invoke $Fleet $run }
    catch { $run.Failure = "$_" }
    $run.Clock.Stop()
    $verdict = $run.Failure ? 'FAILED' : $scenario.Verdict
    Write-Host ('{0,6:n1} s  seed {1}, {2} {3}' -f $run.Clock.Elapsed.TotalSeconds, $Seed, (& $scenario.Describe $run), $verdict)
    @($run.Notes) + ($run.Failure -split "`n") | Where-Object { $_ } | ForEach-Object { Write-Host "          $_" }
    $run
}
