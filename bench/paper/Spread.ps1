# How a version spreads in fleets that no single machine can run: the daemons are real, time and network are simulated.

# A row for each fleet.
function Measure-Spread {
    param([string] $Program, [int[]] $Nodes)
    $fleets = @($Nodes | ForEach-Object { @{ Nodes = $_; Network = 'no faults'; Options = @() } })
    $fleets += @{ Nodes = 1000; Network = '5 % of packets are lost'; Options = '--loss', 0.05 }
    $fleets += @{ Nodes = 1000; Network = '20 % of daemons are killed'; Options = '--deaths', 0.2 }
    # Each has one thread. The largest comes first.
    $fleets | Sort-Object { $_.Nodes } -Descending | ForEach-Object -ThrottleLimit ([Environment]::ProcessorCount) -Parallel {
        $options = $_.Options
        $spread = & $using:Program spread --nodes $_.Nodes @options | ConvertFrom-Json
        if ($spread.broken) { throw "A simulated fleet of $($_.Nodes) nodes broke: $($spread.broken[0])" }
        [pscustomobject]@{
            Nodes = $_.Nodes; Network = $_.Network; Arrivals = $spread.arrivals; MostFetches = $spread.mostFetches
        }
    } | Sort-Object Nodes, Network
}

function Format-Spread {
    param($Spreads)
    '## Larger fleets, simulated'
    ''
    'This simulation is not in the paper. Every node runs the daemon''s own code (`./build.sh simulate`) with its own ' +
    'processor, on a simulated clock and a network of 1 Gbit/s with 1 ms of delay. Each node talks to the nodes 1, 2, 4, 8... ' +
    'places ahead in a ring. A version of 9 MB is published to one node. The table shows the seconds until each share of the ' +
    'nodes runs it, and how many nodes fetched it from the busiest one.'
    ''
    '| nodes | network | first | half | 90 % | all | most fetches |'
    '| --- | --- | --- | --- | --- | --- | --- |'
    foreach ($row in $Spreads) {
        $at = $row.Arrivals
        '| {0:n0} | {1} | {2:n1} | {3:n1} | {4:n1} | {5:n1} | {6} |' -f $row.Nodes, $row.Network, $at[0], $at[5], $at[9], $at[10],
            $row.MostFetches
    }
    ''
    $fleets = @($Spreads | Where-Object Network -EQ 'no faults')
    $lines = [ordered]@{}
    foreach ($row in $fleets) {
        $percent = 0
        $lines['{0:n0} nodes' -f $row.Nodes] = @(foreach ($seconds in $row.Arrivals) { , @($seconds, $percent); $percent += 10 })
    }
    Add-Chart -Name simulation -Title 'Nodes that run the new version' -Across 's after its publication' -Up '% of the nodes' `
        -Lines $lines
}
