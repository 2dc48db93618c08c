# The cutover scenario on an imported Patroni cluster, with physical copies and the further fault 'failover'.

$script:patroniScenario = New-ImportScenario -Topology patroni -Settle Restore-PatroniLeader
$script:patroniScenario.Settings = @{ POSTGRES_COPY_METHOD = 'physical' }
$script:patroniScenario.Faults = $script:cutoverFaults + [ordered]@{
    # The leader has no power until Patroni has promoted a synchronous standby.
    'failover' = @{
        IntervalMilliseconds = 200
        Inject               = {
            param([psobject] $Fleet, [psobject] $Run)
            & $script:nodeFaults['power-cut'].Inject $Fleet $Run @{ Node = $Fleet.Demo.Hosts[0]; Index = 0 }
        }
        Heal                 = {
            param([psobject] $Fleet, [psobject] $Run)
            Wait-Condition -Demo $Fleet.Demo -What 'n2 is promoted' -Condition {
                '1.0', '2.0' | ForEach-Object { Invoke-PatroniRequest -Fleet $Fleet -Version $_ -Path leader -Option '--fail' }
            }
            & $script:nodeFaults['power-cut'].Heal $Fleet $Run @{ Node = $Fleet.Demo.Hosts[0]; Index = 0 }
        }
    }
}

function Get-PostgresqlPatroniScenario { $script:patroniScenario }

# Asks the Patroni of a version on a node, from inside its guest. Returns nothing if there is none.
function Invoke-PatroniRequest {
    param([pscustomobject] $Fleet, [version] $Version, [string] $Path, [string[]] $Option = @(), [int] $Index = 1)
    $node = $Fleet.Demo.Hosts[$Index]
    $guest = Get-GuestProcessId -Node $node -Application $Fleet.Demo.Application -Version $Version
    & nsenter --target $guest --net curl --silent --noproxy '*' --max-time 60 @Option "http://$($node.Address):8008/$Path"
}

# Waits until every member has rejoined, and switches both versions over to n1, as an operator would before the next switch.
function Restore-PatroniLeader {
    param([pscustomobject] $Fleet)
    $stale = (Wait-FleetSettled -Fleet $Fleet) -eq '2.0' ? '1.0' : '2.0'
    $clock = [Diagnostics.Stopwatch]::StartNew()
    Wait-Condition -Demo $Fleet.Demo -What 'n1 leads both versions, with n2 as its synchronous standby' -Condition {
        $unsettled = foreach ($version in '1.0', '2.0') {
            $ask = @{ Fleet = $Fleet; Version = $version }
            $cluster = Invoke-PatroniRequest @ask -Path cluster | ConvertFrom-Json -AsHashtable
            if (-not $cluster) { continue }
            $running = @($cluster.members | Where-Object state -In running, streaming | Sort-Object { $_.name })
            $roles = @($running | Group-Object { $_['timeline'] }).Count -eq 1 ? "$($running.role)" : ''
            if ($roles -eq 'sync_standby leader replica') {
                Invoke-PatroniRequest @ask -Path switchover -Option '--data', '{"leader":"n2","candidate":"n1"}'
            }
            # Patroni cannot rewind a member from a read-only leader, so the recipe's check asks for this.
            if ($version -eq $stale -and $clock.Elapsed.TotalSeconds -gt 45) {
                $clock.Restart()
                0, 2 | ForEach-Object { Invoke-PatroniRequest @ask -Index $_ -Path reinitialize -Option '--data', '{}' }
            }
            if ($roles -ne 'leader sync_standby replica') { $version }
        }
        -not $unsettled
    }
    # After a switchover, HAProxy keeps the former leader until five checks have failed.
    Wait-Condition -Demo $Fleet.Demo -What 'HAProxy sends clients only to n1' -Condition {
        $servers = & curl --silent --noproxy '*' --max-time 10 "http://$($Fleet.Demo.Hosts[2].Address):7000/;csv"
        "$(@($servers) -match '^primary,n\d,.*,UP' -replace '^primary,|,.*')" -eq 'n1'
    }
}
