# The paper's table 4: response times during an upgrade, with SourceRouter. Queries.ps1 has those of IrisLog.

# The response times of a fleet at rest, and of the same fleet from the publication of a version at one node until all
# nodes run it.
function Measure-ResponseTime {
    param($Demo, [int] $Seconds)
    Start-DemoTestbed -Demo $Demo
    Install-DemoDaemon -Demo $Demo
    Publish-DemoRelease -Demo $Demo -Release (New-SourceRouterRelease -Demo $Demo -Version 1.0)
    $new = New-SourceRouterRelease -Demo $Demo -Version 2.0 -Predecessor 1.0
    Wait-Meeting -Demo $Demo
    Measure-Lookup -Demo $Demo -Period 'Steady state' -While { Start-Sleep -Seconds $Seconds }
    # One command publishes the new version, and another one stops the old one, later.
    Measure-Lookup -Demo $Demo -Period 'Upgrade' -Commands 2 -While {
        $null = $new | Publish-AppVersion -Node $Demo.VmNodes[0]
        Wait-FleetVersion -Demo $Demo -Version 2.0
    }
    Write-Done -Demo $Demo 'The response times before and during an upgrade are measured'
}

function Format-ResponseTime {
    param($Responses)
    '## Table 4: response times during an upgrade'
    ''
    'Measured until all nodes run the new version, which shares their processors. In the paper, with a machine for each node, ' +
    'an upgrade slowed SourceRouter by less than 2 % and IrisLog by 7 %.'
    ''
    '| application | period | requests | failed | median | p99 | slowest |'
    '| --- | --- | --- | --- | --- | --- | --- |'
    foreach ($row in $Responses) {
        '| {0} | {1} | {2} | {3} | {4:n1} ms | {5:n1} ms | {6:n0} ms |' -f (
            $row.Application, $row.Period, $row.Sent, $row.Failed, $row.P50, $row.P99, $row.Slowest)
    }
}
