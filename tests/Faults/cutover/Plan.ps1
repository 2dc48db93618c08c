# Derives a cutover run from its seed.

# Each phase, with the VM_PHASE of the hooks that run in it.
$script:cutoverPhases = [ordered]@{
    check = @('check'); precopy = @('precopy'); pause = @('pause'); fence = @('deactivate'); final = @('final')
    verify = @('verify'); prepare = @(); commit = @(); activate = @('activate'); afterwards = @('resume', 'cleanup')
}

# Returns the possible pairs of fault and phase. They are in diagonal order, so that a few seeds already cover every fault.
function Get-FaultPhasePair {
    param([string[]] $Fault)
    $phases = @($script:cutoverPhases.Keys)
    foreach ($shift in 0..($phases.Count - 1)) {
        foreach ($index in 0..($Fault.Count - 1)) {
            $phase = $phases[($index + $shift) % $phases.Count]
            if ($Fault[$index] -notlike 'hook-*' -or $script:cutoverPhases[$phase]) {
                [pscustomobject]@{ Fault = $Fault[$index]; Phase = $phase }
            }
        }
    }
}

# System.Random alone gives correlated numbers for consecutive seeds.
function New-SeededRandom {
    param([int] $Seed)
    [Random]::new([BitConverter]::ToInt32([Security.Cryptography.SHA256]::HashData([BitConverter]::GetBytes($Seed))))
}

# Consecutive seeds go through all pairs in turn. The rest of the plan is random.
function New-CutoverPlan {
    param([pscustomobject] $Fleet, [int] $Seed, [string[]] $Fault)
    $pairs = @(Get-FaultPhasePair -Fault $Fault)
    $pair = $pairs[$Seed % $pairs.Count]
    $random = New-SeededRandom -Seed $Seed
    $from, $to = $random.Next(2) ? ('1.0', '2.0') : ('2.0', '1.0')
    $hooks = $script:cutoverPhases[$pair.Phase]
    $count = $Fleet.Demo.Hosts.Count
    $coordinator = $random.Next($count)
    $onCoordinator = $random.Next(2) -and $pair.Fault -ne 'daemon-killed'
    $index = $onCoordinator ? $coordinator : ($coordinator + $random.Next(1, $count)) % $count
    $milliseconds = $random.Next(300, 1500) + ($random.Next(4) ? 0 : $Fleet.MaxPause.TotalMilliseconds)
    [pscustomobject]@{
        Application = $Fleet.Demo.Application
        Seed        = $Seed
        Fault       = $pair.Fault
        Phase       = $pair.Phase
        HookPhase   = $hooks ? $hooks[$random.Next($hooks.Count)] : $null
        # When the fault is injected, relative to the hook or the write of the state file.
        Moment      = $hooks ? ('before', 'during', 'after')[$random.Next(3)] : 'before'
        # Switch-AppVersion runs the check hook twice: for its plan, and in the cutover.
        InPlan      = $pair.Phase -eq 'check' -and $random.Next(3) -eq 0
        From        = [version]$from
        To          = [version]$to
        Coordinator = $Fleet.Demo.Hosts[$coordinator]
        # The node that the gate holds.
        Index       = $index
        Node        = $Fleet.Demo.Hosts[$index]
        Duration    = [timespan]::FromMilliseconds($milliseconds)
        # The run fills in the rest.
        Clock       = [Diagnostics.Stopwatch]::StartNew()
        Gate        = $null
        HitPhase    = $false
        Outcome     = 'undecided'
        Notes       = @()
        Writes      = 0
        Failure     = $null
    }
}
