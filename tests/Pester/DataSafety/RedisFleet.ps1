# Three hosts with a topology of the Redis demo, and the steps that Sentinel and Cluster share. The clients keep one history, and
# are suspended between the steps that need them.

$script:Root = Convert-Path "$PSScriptRoot/../../.."
Import-Module "$script:Root/scripts/cutover/VersionManager.Cutover.psm1", "$script:Root/out/module/VersionManager"

function Start-RedisFleet([string] $Topology) {
    $script:Demo = New-Demo -Application redis -Nodes 3 -TimeoutSeconds 180 -Artifacts "$script:Root/out" -Testbed "redis-$PID"
    # A slow restart on a busy machine must not cause a failover.
    $Demo.Driver = @{ Topology = $Topology; Imports = $true; DownAfterMilliseconds = 15000 }
    Start-CutoverFleet -Demo $Demo -With @{ Systemd = $true }
    $unit = Start-HostService -Demo $Demo -Megabytes 1
    $script:On = @{ Application = 'redis'; Node = $Demo.VmNodes; Force = $true; ErrorAction = 'Stop'; WarningAction = 'Ignore' }
    $script:Import = @{ Version = '1.0'; Recipe = 'redis'; Unit = $unit; SigningKey = $Demo.SigningKey }
}

function Stop-RedisFleet {
    if ($Demo.Driver['Load']) { $Demo.Driver.Load.Kill() }
    try { $null = Save-DemoEvidence $Demo "demo/redis-$($Demo.Driver.Topology)" }
    finally { Close-Demo -Demo $Demo }
}

function Get-Primary { Get-RedisPrimaryUrl -Demo $Demo | ForEach-Object { ([uri]$_).Authority } }

# Returns a shell command that promotes a replica of the first primary. Sentinel refuses until it knows a suitable one.
function Get-FailoverScript {
    $client = "timeout 30 redis-cli --no-auth-warning -u redis://default:$($Demo.Driver.Password)"
    $primary = @(Get-Primary)[0]
    $replica = (Send-RedisCommand $Demo $primary ROLE)[2, 3] -join ':'
    $sentinel = $primary -replace ':', ':2'
    $command = $Demo.Driver.Topology -eq 'cluster' ? "$replica CLUSTER FAILOVER" : "$sentinel SENTINEL FAILOVER cache"
    "for i in `$(seq 120); do $client@$command | grep -qx OK && break; sleep 0.5; done; " +
    "for i in `$(seq 120); do $client@$primary ROLE | grep -qx slave && break; sleep 0.5; done"
}

function Invoke-Failover([version] $Version) {
    $before = Get-Primary
    $null = sh -c (Get-FailoverScript)
    Assert-RedisReplicasHost -Demo $Demo -Version $Version
    "$(Get-Primary)" | Should -Not -Be "$before"
}

function Assert-Unchanged([version] $Version, [scriptblock] $By) {
    $before = Get-RedisLayout -Demo $Demo
    $null = & $By 6>$null
    Assert-RedisReplicasHost -Demo $Demo -Version $Version
    Get-RedisLayout -Demo $Demo | Should -Be $before
    Assert-RedisData -Demo $Demo
}

function Assert-ImportUnderLoad {
    $before = Get-RedisLayout -Demo $Demo
    Start-Workload -Demo $Demo -Endpoint (Get-CutoverEndpoint $Demo) -IdleMilliseconds 800 -RequestTimeoutSeconds 30
    Wait-Workload -Demo $Demo
    $null = Import-HostService -Demo $Demo -Unit $Import.Unit
    Suspend-Workload -Demo $Demo -Disconnect
    Complete-RedisWorker -Demo $Demo
    Get-RedisLayout -Demo $Demo | Should -Be $before
}

# Release 2.0 runs the setting DURING between the pre-copy and the final copy.
function New-Successor {
    $null = New-ReleaseAfterImport -Demo $Demo
    $parameters = Initialize-CutoverRelease -Demo $Demo -Version 2.0
    New-AppRelease @parameters -Force -MaxPause 0:02:00 -PauseHook '/bin/sh', '-c', 'eval "$DURING"'
}

# Checks the roles right after the switch, and then the sample data, the settings and the jobs.
function Assert-SwitchUnderLoad([string] $Stage, [version] $Version, [scriptblock] $By) {
    $Demo.Driver.Roles = Get-RedisLayout -Demo $Demo
    Start-RedisWorker -Demo $Demo
    Set-WorkloadStage -Demo $Demo -Name $Stage -Switches 1
    $null = & $By 6>$null
    (Complete-DemoSwitch -Demo $Demo -Stage $Stage -Version $Version).To | Should -Be "$Version"
    Suspend-Workload -Demo $Demo -Disconnect
    Complete-RedisWorker -Demo $Demo
}

# The command runs in the guest of 2.0, which is the source.
function Assert-AbortedRollback([string] $During) {
    $null = Set-AppSetting redis DURING $During -Node $Demo.VmNodes[0] 3>$null
    try { { Switch-AppVersion @On -Version 1.0 6>$null } | Should -Throw '*changed during the copy*' }
    finally { $null = Set-AppSetting redis DURING true -Node $Demo.VmNodes[0] 3>$null }
    Assert-RedisReplicasHost -Demo $Demo -Version 2.0
}

# Cuts the power of n1 under load, and checks the clients' whole history.
function Assert-PowerCutUnderLoad {
    @(Get-Primary) -like "$($Demo.Hosts[0].Address):*" | Should -HaveCount 1 -Because 'n1 must have a primary to lose'
    Start-RedisWorker -Demo $Demo
    Set-WorkloadStage -Demo $Demo -Name 'before failover'
    Wait-Workload -Demo $Demo
    Invoke-DemoFailover -Demo $Demo
    $report = Complete-Workload -Demo $Demo
    Assert-History -Report $report
    ($report.Stages | Where-Object Stage -EQ 'after failover').Writes | Should -BeGreaterThan 0
}

function Restore-Power {
    Start-DemoNode -Demo $Demo -Index 0
    $On.Node = $Demo.VmNodes
    $Demo.Driver.Live = $Demo.Hosts
    Assert-RedisReplicasHost -Demo $Demo -Version 2.0
    Wait-Condition -Demo $Demo -What 'no primary counts a connection from before the power cut' -Condition {
        $layout = -split (Get-RedisLayout -Demo $Demo)
        $counts = $layout -like 'connected_slaves:*' -replace '\D'
        ($counts | Measure-Object -Sum).Sum -eq @($layout -eq 'role:slave').Count
    }
}
