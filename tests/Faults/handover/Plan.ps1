# Derives a handover run from its seed.

# The steps of each kind, and the points at which gate.py can hold each. Stop and Start are the halves of the daemon's Pause.
# After each point comes what exists there: a guest, the host's service, or both. A guest that fails is stopped before Revert.
$script:handoverPoints = [ordered]@{
    Import  = [ordered]@{
        Prepare = 'first_command service', 'second_command service', 'guest guest'; Stop = 'previous_server guest service'
        Start = 'next_server guest'; Release = 'rules guest'; Finish = 'write guest'; Revert = 'restored_server service'
    }
    Restart = [ordered]@{
        Prepare = 'second_write guest'; Stop = 'previous_server guest'; Start = 'next_server guest'; Release = 'rules guest'
        Finish = 'observation guest'; Revert = 'restored_server guest'
    }
    Export  = [ordered]@{
        Prepare = 'first_command guest', 'second_command guest'; Stop = 'previous_server guest'; Start = 'next_server service'
        Release = 'rules service'; Finish = 'first_command service', 'second_command service'
        Revert = 'failed_server service', 'restored_server guest'
    }
}

# Returns the possible combinations of kind, step and fault, each with the points that suit it.
function Get-HandoverCase {
    param([string[]] $Fault)
    foreach ($name in $Fault) {
        # Only a kill ends the hold of a booting guest.
        $needs = $script:handoverFaults[$name]['Needs'] ?? '^(?!guest)'
        foreach ($kind in $script:handoverPoints.Keys) {
            foreach ($step in $script:handoverPoints[$kind].Keys) {
                $points = @($script:handoverPoints[$kind][$step]) -match $needs -replace ' .*'
                $pairs = "$kind $step", "$kind $name", "$step $name"
                if ($points) { [pscustomobject]@{ Kind = $kind; Step = $step; Fault = $name; Points = $points; Pairs = $pairs } }
            }
        }
    }
}

# Orders the cases so that each has the pairs of kind, step and fault that those before it have used least.
function Get-HandoverOrder {
    param([string[]] $Fault)
    $left = [Collections.Generic.List[object]]@(Get-HandoverCase -Fault $Fault)
    $uses = @{}
    while ($left.Count) {
        $next, $least = $null, [int]::MaxValue
        foreach ($case in $left) {
            $cost = 0
            foreach ($pair in $case.Pairs) { $cost += $uses[$pair] ? 10 + $uses[$pair] : 0 }
            if ($cost -lt $least) { $next, $least = $case, $cost }
        }
        foreach ($pair in $next.Pairs) { $uses[$pair] += 1 }
        $null = $left.Remove($next)
        $next
    }
}

function New-HandoverPlan {
    param([pscustomobject] $Fleet, [int] $Seed, [string[]] $Fault)
    $cases = @(Get-HandoverOrder -Fault $Fault)
    $case = $cases[($Seed + $cases.Count - 1) % $cases.Count]
    $random = New-SeededRandom -Seed $Seed
    $point = $case.Points[$random.Next($case.Points.Count)]
    [pscustomobject]@{
        Seed     = $Seed
        Kind     = $case.Kind
        Phase    = $case.Step
        Fault    = $case.Fault
        Point    = $point
        Verb     = ('start', 'restart')[$random.Next(2)]
        # How long the gate stays shut after the fault. A killed daemon is back after a second, and may meet a slow process.
        Duration = [timespan]::FromMilliseconds($point -match 'rules|write' ? 200 : $random.Next(200, 2000))
        Index    = 0
        Node     = $Fleet.Demo.Hosts[0]
        # The run fills in the rest.
        Clock    = [Diagnostics.Stopwatch]::StartNew()
        Gate     = $null
        # The step in which the fault was injected.
        Hit      = $null
        Outcome  = 'undecided'
        Notes    = @()
        Writes   = 0
        Watch    = $null
        Failure  = $null
    }
}
