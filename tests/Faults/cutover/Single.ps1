# The cutover scenario on one of Debian's servers, imported from a single host. Its clients use the socket, loopback and the
# network: from the subnet with an even seed, and through a router with an odd one.

function Get-SingleServerScenario {
    $scenario = $script:cutoverScenario.Clone()
    $scenario.Deploy, $scenario.Plan = 'Start-SingleImport', 'New-SinglePlan'
    $scenario.Faults = [ordered]@{}
    foreach ($name in $script:cutoverFaults.Keys | Where-Object { $_ -notin 'coordinator-killed', 'partition' }) {
        $scenario.Faults[$name] = $script:cutoverFaults[$name]
    }
    $scenario + @{ Nodes = 1; Systemd = $true; IntervalMilliseconds = 60 }
}

function Start-SingleImport {
    param([pscustomobject] $Fleet)
    $demo, $node = $Fleet.Demo, $Fleet.Demo.Hosts[0]
    $limit = [timespan]::FromSeconds($Fleet.TimeoutFactor * ($demo.Application -eq 'redis' ? 5 : 10))
    Start-HostService -Fleet $Fleet
    $Fleet | Add-Member @{ MaxPause = $limit; Timeout = 3 * $limit; Endpoints = Get-SingleEndpoint $Fleet }
    $older, $newer = '1.0', '2.0' | ForEach-Object { Join-Path $demo.Folder $_ }
    $release = @{ Application = $demo.Application; Recipe = $Fleet.Recipe; SigningKey = $demo.SigningKey; Force = $true }
    Import-AppVersion @release -Version 1.0 -Path $older -Unit $Fleet.Unit -Node $node.Name 3>$null 6>$null
    Copy-Item $older $newer -Recurse
    # These tell the clients which version serves them. The other servers get an id of their own.
    if ($Fleet.Recipe -eq 'redis') { Add-Content "$newer/redis.conf" 'maxmemory 64gb' }
    if ($Fleet.Recipe -eq 'postgresql') { Add-Content "$newer/postgresql.conf" "cluster_name = 'release 2.0'" }
    $imported = Get-Content "$older/release.json" | ConvertFrom-Json -AsHashtable
    $release += @{ Path = $newer; Version = '2.0'; User = $imported.user; Environment = @{} + ($imported['environment'] ?? @{}) }
    $release = Add-HookGate -Demo $demo -Parameters $release
    New-AppRelease @release -MigrationStart Manual | Publish-AppVersion -Node $node.Name | Wait-AppUpgrade 3>$null 6>$null
}

function Get-SingleEndpoint {
    param([pscustomobject] $Fleet)
    $node = $Fleet.Demo.Hosts[0]
    $Fleet.Endpoint, (New-LocalEndpoint -Demo $Fleet.Demo -Endpoint $Fleet.Endpoint -Node $node)
    $sockets = @{ redis = '/run/redis/server.sock'; postgresql = '/run/postgresql/.s.PGSQL.5432' }
    $sockets.mysql = '/run/mysqld/mysqld.sock'
    if (-not $sockets[$Fleet.Recipe]) { return }
    $socket = $Fleet.Endpoint + @{ root = $node.Folder }
    $socket.address = $sockets[$Fleet.Recipe]
    $socket
}

function New-SinglePlan {
    param([pscustomobject] $Fleet, [int] $Seed, [string[]] $Fault)
    $null = Set-ClientPath -Node $Fleet.Demo.Hosts[0] -Routed:($Seed % 2 -eq 1)
    $run = New-ImportedPlan -Fleet $Fleet -Seed $Seed -Fault $Fault
    # A node without peers stores no vote, so the two phases have one write.
    if ($run.Phase -eq 'commit') { $run.Phase = 'prepare' }
    $run
}
