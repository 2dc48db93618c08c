# A run's plan: everything that its seed chooses.

# The faults by name; each family's file adds its own. A fault has
#   Inject   the fault
#   Heal     how it ends, where it does not pass by itself
#   Before   what comes before the phase in which it strikes
#   After    what comes after that phase
#   Hold     how many milliseconds pass between Inject and Heal, given the strike
#   Phases   the phases in which it may strike; all when absent
#   Away     whether the node's readings cannot be reached meanwhile
#   Loses    whether readings that are given to the node meanwhile may be refused
#   Error    a pattern that the errors of such readings must match; any error when absent
#   End      the end that the run must have; any when absent
# The first four are called with the fleet, the run and the strike: a fault with its node, phase and moment.
$script:faults = [ordered]@{}
$script:steps = 'Copy', 'Sync', 'Boot', 'Install', 'Start', 'Register', 'Migrate'

# Plans a run. Without faults to choose from, it has none.
function New-FaultPlan {
    param($Fleet, [int] $Seed, [string[]] $Fault)
    $random = [Random]::new($Seed)
    # Most runs end the old version; some go back to it. Most have one fault; some have two.
    $end = $random.Next(4) -eq 0 ? 'undo' : 'stop'
    $publisher = $random.Next($Fleet.Demo.Nodes)
    $names = @(if ($Fault) { foreach ($number in 0..($random.Next(4) -eq 0)) { $Fault[$random.Next($Fault.Count)] } })
    foreach ($name in $names) { $end = $script:faults[$name]['End'] ?? $end }
    [pscustomobject]@{
        Seed      = $Seed
        Publisher = $publisher
        End       = $end
        Strikes   = @($names | ForEach-Object { New-Strike -Fleet $Fleet -Random $random -Fault $_ -End $end })
        Old       = $Fleet.Version
        New       = [version]"$($Fleet.Highest + 1).0"
        # Further versions that come up during the run.
        Others    = @()
        # When each phase ended, and what went otherwise than in a run without faults but is no failure.
        Notes     = [Collections.Generic.List[string]]@('')
        Clock     = [Diagnostics.Stopwatch]::new()
        # When the clock started, in seconds of the machine's monotonic clock.
        Started   = $null
        Failure   = $null
    }
}

# Chooses a fault's node and moment.
function New-Strike {
    param($Fleet, [Random] $Random, [string] $Fault, [string] $End)
    $only = $script:faults[$Fault]['Phases']
    # An upgrade has the most to disturb.
    $phases = @('publish', 'spread', 'spread', $End | Where-Object { -not $only -or $_ -in $only })
    $index = $Random.Next($Fleet.Demo.Nodes)
    [pscustomobject]@{
        Fault  = $Fault
        Index  = $index
        Node   = $Fleet.Demo.Hosts[$index]
        Phase  = $phases[$Random.Next($phases.Count)]
        # In the phase 'spread': the step of the node's upgrade after whose begin the fault strikes.
        Step   = $script:steps[$Random.Next($script:steps.Count)]
        Delay  = $Random.Next(400)
        # For what the fault itself chooses.
        Value  = $Random.Next(1MB)
        # When it struck and was mended, in seconds since the run began.
        Begun  = $null
        Ended  = $null
        IsAway = $false
    }
}

# A strike in words.
function Format-Strike {
    param($Strike)
    $moment = $Strike.Phase -eq 'spread' ? "at $($Strike.Step)" : "during $($Strike.Phase)"
    "$($Strike.Fault) on n$($Strike.Index + 1) $moment + $($Strike.Delay) ms"
}
