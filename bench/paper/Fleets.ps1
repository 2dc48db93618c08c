# The paper's figure 8: how a new version of CFS arrives at the nodes of a fleet, and when they are one overlay.

function Measure-FleetArrival {
    param($Demo)
    Start-DemoTestbed -Demo $Demo
    Set-JoinList -Demo $Demo
    Install-DemoDaemon -Demo $Demo
    $ports = @{ Port = 'udp/7010', 'tcp/7011' }
    $new = New-CfsRelease -Demo $Demo -Version 2.0 -Predecessor 1.0 @ports
    Publish-DemoRelease -Demo $Demo -Release (New-CfsRelease -Demo $Demo -Version 1.0 @ports)
    # Without the header, a node's own default version answers.
    $nodes = @(foreach ($node in $Demo.Hosts) { "http://$($node.Address):7011" })
    Wait-Condition -Demo $Demo -What 'the ring of 1.0 is whole' -Condition { Test-Ring -Gateways $nodes -Version 1 }

    $published = [DateTimeOffset]::UtcNow
    Publish-FirstNode -Demo $Demo -Release $new
    Wait-FleetVersion -Demo $Demo -Version 2.0
    Wait-Condition -Demo $Demo -What 'the ring of 2.0 is whole' -Condition { Test-Ring -Gateways $nodes -Version 2 }
    $whole = ([DateTimeOffset]::UtcNow - $published).TotalSeconds
    $upgrades = @($Demo.VmNodes | Get-AppUpgrade -Application $Demo.Application -Version 2.0)
    $arrived = @(Get-UpgradeRow -Upgrades $upgrades -Published $published | ForEach-Object Arrived | Sort-Object)
    Write-Done -Demo $Demo "All nodes are in the ring of 2.0, $([math]::Round($whole, 1)) s after it was published"
    [pscustomobject]@{ Nodes = $Demo.Nodes; Arrived = $arrived; Whole = $whole }
}

function Format-FleetArrival {
    param($Arrivals)
    '## Figure 8: arrival at the nodes of a fleet'
    ''
    'Seconds from publishing a new version of CFS on one node until the first, half and all of the nodes run it, and until ' +
    'they form one ring. The version spreads by itself. In the paper, 9 MB of changes took 7.1 minutes to reach 12 nodes.'
    'CFS takes longer than [SourceRouter](spread.md), because each node also runs a gateway, two rings and a migration.'
    ''
    '| nodes | first | half | all | one ring |'
    '| --- | --- | --- | --- | --- |'
    foreach ($fleet in $Arrivals) {
        $of = $fleet.Arrived
        '| {0} | {1:n1} | {2:n1} | {3:n1} | {4:n1} |' -f $of.Count, $of[0], $of[[int]($of.Count / 2) - 1], $of[-1], $fleet.Whole
    }
    ''
    $lines = [ordered]@{}
    foreach ($fleet in $Arrivals) {
        $count = 0
        $lines["$($fleet.Nodes) nodes"] = @(foreach ($seconds in $fleet.Arrived) { $count++; , @($seconds, $count) })
    }
    Add-Chart -Name figure-8 -Title 'Nodes that run the new version' -Across 's after its publication' -Up nodes -Lines $lines
}
