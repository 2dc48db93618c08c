# What several of the paper's figures need.

# One lookup at a time, all the while.
function Measure-Lookup {
    param(
        $Demo,
        [string] $Period,
        # How many nodes a lookup passes; all when absent.
        [int] $Hops = $Demo.Nodes,
        [string[]] $Address = @($Demo.Hosts | ForEach-Object Address),
        # How many commands an operator types for what happens meanwhile; 0 for none.
        [int] $Commands,
        [scriptblock] $While
    )
    Start-DemoClient -Demo $Demo -Program 'sourcerouter/1.0/sourcerouter' -Arguments @(
        'client', '--nodes', ($Address -join ','), '--hops', $Hops, '--concurrency', 1, '--timeout', $Demo.TimeoutSeconds)
    & $While
    $megabytes = $Commands ? (Get-FleetMemory -Demo $Demo) : 0
    $report = Stop-DemoClient -Demo $Demo
    $of = $report.Summary
    [pscustomobject]@{
        Application = $Demo.Title; Period = $Period; Sent = $of.sent; Failed = $of.failed; FailingSeconds = $report.FailingSeconds
        P50 = $of.p50; P99 = $of.p99; Slowest = $of.slowest; Hosts = $Demo.Nodes; Commands = $Commands; Megabytes = $megabytes
    }
}

# Sends lookups until the nodes have met: the first ones wait for that.
function Wait-Meeting {
    param($Demo)
    $null = Measure-Lookup -Demo $Demo -While {
        foreach ($second in 1..3) { Wait-DemoClient -Demo $Demo -Until { $_.versions['1.0'] -gt 0 } -What 'answers of 1.0' }
    }
}

# The memory of all processes on the hosts, in MB. What processes share is counted once.
function Get-FleetMemory {
    param($Demo)
    $count = 'find "$@" -name cgroup.procs -exec cat {} + | sort -u | while read -r id; do cat "/proc/$id/smaps_rollup"; done'
    $lines = & sh -c "$count 2>/dev/null" sh @(Get-TestbedGroup $Demo.Testbed)
    ($lines | ForEach-Object { if ($_ -match '^Pss: +(\d+) kB') { [int]$Matches[1] } } | Measure-Object -Sum).Sum / 1KB
}

# Measures several ways in turn, so that whatever else the machine does meets all of them. Returns the values of each.
function Measure-InTurn {
    param([System.Collections.IDictionary] $Way, [int] $Rounds, [scriptblock] $Measure)
    $values = @{}
    foreach ($round in 1..$Rounds) {
        foreach ($name in $Way.Keys) { $values[$name] += @(& $Measure $Way[$name]) }
    }
    $values
}

# How much longer one time is than another.
function Format-More {
    param([double] $Time, [double] $Than)
    # Rounded first: what rounds to 0 has no sign.
    '{0:+0.0;-0.0;0.0} %' -f [math]::Round(100 * ($Time / $Than - 1), 1)
}

# The head of a table that compares ways to the first of them.
function Format-ComparisonHead {
    param([string[]] $Column, [string[]] $Way)
    $others = $Way | Select-Object -Skip 1 | ForEach-Object { $_, '' }
    $head = @($Column) + $Way[0] + $others
    "| $($head -join ' | ') |"
    "| $(@('---') * $head.Count -join ' | ') |"
}

# The cells of a row below: the first way's time, and those of the others with how much longer they took.
function Format-Comparison {
    param([double[]] $Time, [string] $Format)
    $others = $Time | Select-Object -Skip 1 | ForEach-Object { ($Format -f $_), (Format-More $_ $Time[0]) }
    @($Format -f $Time[0]) + $others -join ' | '
}
