# The topologies 'replicas' and 'sentinel', with the primary on n1, and 'cluster', with a primary and a replica on each node.

function Start-RedisReplicasHost {
    param([pscustomobject] $Demo)
    $Demo.Driver.Live = $Demo.Hosts
    $units = foreach ($node in $Demo.Hosts) {
        Invoke-HostScript -Node $node -Path (Join-Path $PSScriptRoot 'start-member.sh') -Variable @{
            TOPOLOGY = $Demo.Driver.Topology; ADDRESS = $node.Address; PRIMARY = $Demo.Hosts[0].Address
            PASSWORD = $Demo.Driver.Password; PROGRAMS = Get-DemoProgram -Demo $Demo -Version 1.0
            DOWN_AFTER_MS = $Demo.Driver['DownAfterMilliseconds']
        }
    }
    # A setting that differs between the servers, and that no file states.
    foreach ($server in Get-RedisServer -Demo $Demo) {
        Wait-Condition -Demo $Demo -What "$server has started" -Condition {
            (Send-RedisCommand $Demo $server -Command "CONFIG SET slowlog-max-len $($server -replace '\D')") -eq 'OK'
        }
    }
    if ($Demo.Driver.Topology -eq 'cluster') {
        $create = @('--cluster', 'create') + (Get-RedisServer -Demo $Demo) + '--cluster-replicas', 1, '--cluster-yes'
        $null = Invoke-Tool redis-cli --no-auth-warning -a $Demo.Driver.Password @create
    }
    Assert-RedisReplicasHost -Demo $Demo -Version 1.0
    # With one of two replicas, a partitioned primary could confirm writes that the other one lacks when it is promoted.
    Set-RedisCopyCount -Demo $Demo -Count ($Demo.Driver['Crashes'] -and $Demo.Driver.Topology -ne 'cluster' ? 2 : 1)
    $units[0]
}

function Start-RedisSentinelHost {
    param([pscustomobject] $Demo)
    Start-RedisReplicasHost -Demo $Demo
}

function Start-RedisClusterHost {
    param([pscustomobject] $Demo)
    Start-RedisReplicasHost -Demo $Demo
}

function Get-RedisReplicasRelease {
    param([pscustomobject] $Demo, [version] $Version, [string] $Tree)
    Add-Content "$Tree/redis*.conf" "maxmemory $(32 * $Version.Major)gb"
    $imported = Get-Content "$($Demo.Folder)/1.0/release.json" | ConvertFrom-Json
    @{
        Recipe = 'redis'; Clustered = $true; User = $imported.user; Port = $imported.ports; State = $imported.state
        Environment = @{ REDIS_BIN = Get-DemoProgram -Demo $Demo -Version $Version }
    }
}

# With n1 last, no client waits for it after the failover.
function Get-RedisReplicasEndpoint {
    param([pscustomobject] $Demo)
    $options = @{ password = $Demo.Driver.Password; topology = $Demo.Driver.Topology; adapter = 'redis_replicated.Store' }
    $n1, $n2, $n3 = $Demo.Hosts | ForEach-Object Address
    # The stores' names are hash tags in each third of the slots. The history tells clients apart by address and port.
    @{ address = "$n2,$n3,$n1"; port = 6379; store = 'a'; options = $options }
    if ($Demo.Driver.Topology -ne 'cluster') { return }
    @{ address = "$n3,$n2,$n1"; port = 6379; store = 'b'; options = $options }
    @{ address = "$n2,$n3,$n1"; port = 6380; store = 'c'; options = $options }
}

function Get-RedisReplicasInode {
    param([pscustomobject] $Demo)
    Invoke-VmTestbedCommand $Demo.Hosts "find /var/lib/redis -name appendonlydir -printf '%i\n' | sort"
}

# The workers start after the import, whose stop of the host's server may interrupt a request.
function Invoke-RedisReplicasHandover {
    param([pscustomobject] $Demo, [scriptblock] $Command)
    & $Command
    Assert-RedisReplicasHost -Demo $Demo -Version 1.0
    $Demo.Driver.Roles = Get-RedisLayout -Demo $Demo
    Start-RedisWorker -Demo $Demo
}

function Start-RedisWorker {
    param([pscustomobject] $Demo)
    $Demo.Driver.Load = Start-DemoPython cutover.redis.jobs, $Demo.Driver.Topology, $Demo.Hosts[0].Address, $Demo.Driver.Password
    if ($Demo.Driver.Load.StandardOutput.ReadLine() -ne 'started') { throw 'The workers do not start. See the error above.' }
}

function Complete-RedisWorker {
    param([pscustomobject] $Demo)
    $Demo.Driver.Load.StandardInput.Close()
    $jobs = $Demo.Driver.Load.StandardOutput.ReadLine()
    if (-not $jobs) { throw 'The workers have failed. See the error above.' }
    Write-Done -Demo $Demo "Blocked workers and a consumer group got each of $jobs jobs once"
}

function Assert-RedisReplicasSwitch {
    param([pscustomobject] $Demo)
    $found = Get-RedisLayout -Demo $Demo
    if ($found -ne $Demo.Driver.Roles) { throw "Right after the switch, the roles were '$found', not '$($Demo.Driver.Roles)'." }
    Write-Done -Demo $Demo 'Right after the switch, every server has its role, and every replica is in sync'
}

function Assert-RedisReplicasHost {
    param([pscustomobject] $Demo, [version] $Version)
    Wait-Condition -Demo $Demo -What 'all servers replicate and agree' -Condition { Test-RedisSettled -Demo $Demo }
    foreach ($server in Get-RedisServer -Demo $Demo) {
        $found = "$(Send-RedisCommand -Demo $Demo -Server $server -Command 'CONFIG GET maxmemory', 'CONFIG GET slowlog-max-len')"
        $wanted = "maxmemory $(32GB * $Version.Major) slowlog-max-len $($server -replace '\D')"
        if ($found -ne $wanted) { throw "$server has '$found' instead of '$wanted'." }
    }
}

function Invoke-RedisReplicasFailover {
    param([pscustomobject] $Demo)
    Complete-RedisWorker -Demo $Demo
    Stop-DemoNode -Demo $Demo -Index 0
    Write-Done -Demo $Demo 'n1 has lost power'
    $Demo.Driver.Live = $Demo.Hosts[1, 2]
    if ($Demo.Driver.Topology -eq 'replicas') {
        $behind, $ahead = Get-RedisServer -Demo $Demo | Sort-Object {
            [long]"$((Send-RedisCommand -Demo $Demo -Server $_ -Command INFO) -match '^slave_repl_offset' -replace '\D')"
        }
        $null = Send-RedisCommand -Demo $Demo -Server $ahead -Command 'REPLICAOF NO ONE'
        $null = Send-RedisCommand -Demo $Demo -Server $behind -Command "REPLICAOF $($ahead -replace ':', ' ')"
    }
    Assert-RedisReplicasHost -Demo $Demo -Version 2.0
    if ($Demo.Driver.Topology -eq 'cluster') { Set-RedisCopyCount -Demo $Demo -Count 0 }
    Write-Done -Demo $Demo 'A replica has taken over'
}

# Tells the clients how many replicas must confirm a write.
function Set-RedisCopyCount {
    param([pscustomobject] $Demo, [int] $Count)
    $commands = Get-RedisReplicasEndpoint -Demo $Demo | ForEach-Object { "SET {$($_.store)}copies $Count" }
    $null = Send-RedisCommand -Demo $Demo -Server ([uri]@(Get-RedisPrimaryUrl -Demo $Demo)[0]).Authority -Command $commands
}
