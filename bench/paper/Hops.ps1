# The paper's figure 6a: how long a lookup takes that passes a number of nodes, on the hosts themselves and in guests.

# A row for each way to run SourceRouter, delay between two nodes, and number of nodes on the way.
function Measure-HopTime {
    param(
        # The fleet on whose hosts SourceRouter runs, and those that have it in guests: of isolation 'namespace' where the kernel
        # carries flows between nodes, and where the daemons do, and of isolation 'uml'.
        $OnHosts, $ByKernel, $ByDaemon, $InUml,
        [int[]] $Hops, [double[]] $DelayMilliseconds, [int] $Rounds
    )
    Start-DemoTestbed -Demo $OnHosts
    Copy-ToHost -Demo $OnHosts -Tree (New-SourceRouterTree -Demo $OnHosts -Version 1.0)
    Invoke-OnHost -Demo $OnHosts (Get-StartCommand 1.0)
    foreach ($demo in $ByKernel, $ByDaemon, $InUml) {
        Start-DemoTestbed -Demo $demo
        if ($demo -eq $ByDaemon) {
            foreach ($node in $demo.Hosts) {
                $null = Invoke-VmTestbedCommand $node 'mkdir -p /etc/vmproxy'
                Set-NodeFile -Node $node -Path /etc/vmproxy/vmproxy.json -Content '{ "offload": false }'
            }
        }
        Install-DemoDaemon -Demo $demo
        Publish-DemoRelease -Demo $demo -Release (New-SourceRouterRelease -Demo $demo -Version 1.0)
    }
    $ways = [ordered]@{ host = $OnHosts; namespace = $ByKernel; 'namespace, by daemon' = $ByDaemon; uml = $InUml }
    foreach ($demo in $ways.Values) { Wait-Meeting -Demo $demo }
    foreach ($delay in $DelayMilliseconds) {
        foreach ($demo in $ways.Values) { Set-FleetDelay -Demo $demo -DelayMilliseconds $delay }
        foreach ($count in $Hops) {
            $times = Measure-InTurn -Way $ways -Rounds $Rounds -Measure {
                (Measure-Lookup -Demo $args[0] -Hops $count -While { Start-Sleep -Seconds ($delay -gt 0 ? 5 : 2) }).P50
            }
            foreach ($way in $ways.Keys) {
                [pscustomobject]@{ Way = $way; Delay = $delay; Hops = $count; P50 = Get-Median $times[$way] }
            }
        }
    }
    Write-Done -Demo $ByKernel 'The response times by the number of hops are measured'
}

# The delay between any two nodes, which have two links between them.
function Set-FleetDelay {
    param($Demo, [double] $DelayMilliseconds)
    foreach ($number in 1..$Demo.Nodes) {
        $link = @{ Testbed = $Demo.Testbed; Node = "n$number" }
        if ($DelayMilliseconds) { Set-TestbedLink @link -DelayMilliseconds ($DelayMilliseconds / 2) }
        else { Reset-TestbedLink @link }
    }
}

# The figure as a table, in Markdown.
function Format-HopTime {
    param($HopTimes)
    '## Figure 6a: response times by the number of hops'
    ''
    'SourceRouter runs directly on the hosts, and in guests of each isolation. One lookup at a time crosses the given number ' +
    'of nodes, with a new connection for each hop. Connections are offloaded to the kernel, except in the column `by daemon`. ' +
    'In the paper, with User-mode Linux and 25 ms between nodes, guests took up to 6 % longer.'
    ''
    $ways = @($HopTimes | ForEach-Object Way | Select-Object -Unique)
    Format-ComparisonHead 'between two nodes', 'hops' $ways
    for ($row = 0; $row -lt $HopTimes.Count; $row += $ways.Count) {
        $of = @($HopTimes[$row..($row + $ways.Count - 1)])
        '| {0} ms | {1} | {2} |' -f $of[0].Delay, $of[0].Hops, (Format-Comparison $of.P50 -Format '{0:n2} ms')
    }
    ''
    $delay = ($HopTimes | Measure-Object Delay -Maximum).Maximum
    $lines = [ordered]@{}
    foreach ($way in $ways) {
        $times = $HopTimes | Where-Object { $_.Way -eq $way -and $_.Delay -eq $delay }
        $lines[$way] = @($times | ForEach-Object { , @($_.Hops, $_.P50) })
    }
    Add-Chart -Name figure-6a -Title "Response time with $delay ms between two nodes" -Across hops -Up ms -Lines $lines
}
