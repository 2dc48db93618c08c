# Measures the pauses of cutovers under load.

# High enough that a slow cutover is measured instead of aborted.
$script:BenchmarkPauseLimit = [timespan]::FromSeconds(120)

# Runs one part of the benchmark on a testbed of its own, and returns its samples.
function Measure-BenchmarkPart {
    param([string] $Part, [int] $Rounds, [int] $Megabytes, [int] $Tables, [int] $Connections, [string] $Artifacts)
    $application = $Part -in 'overhead', 'connections' ? 'redis' : $Part -in 'copy', 'standbys' ? 'postgresql' : $Part
    $application, $topology = $application -split '-'
    if ($topology -in 'copy', 'imported', 'following') { $topology = $null }
    $nodes = $topology -or $Part -in 'overhead', 'etcd', 'standbys' ? 3 : $Part -like '*-following' ? 2 : 1
    $demo = New-Demo -Application $application -Nodes $nodes -TimeoutSeconds 300 -Artifacts $Artifacts -Json $true
    try {
        switch ($Part) {
            'overhead' { Measure-Overhead -Demo $demo -Rounds $Rounds }
            'connections' { Measure-HeldConnection -Demo $demo -Rounds $Rounds -Connections $Connections }
            'copy' {
                $sizes = $Tables ? $Megabytes : ($Megabytes, (10 * $Megabytes))
                Measure-PostgresqlCopy -Demo $demo -Rounds $Rounds -Megabytes $sizes -Tables $Tables
            }
            'mariadb-copy' { Measure-MariadbCopy -Demo $demo -Rounds $Rounds -Megabytes (10 * $Megabytes) -Tables $Tables }
            'standbys' { Measure-Topology -Demo $demo -Topology standbys -Rounds $Rounds -Megabytes $Megabytes }
            { $_ -like '*-imported' } { Measure-ImportedServer -Demo $demo -Rounds $Rounds }
            { $_ -like '*-following' } { Measure-Following -Demo $demo -Rounds $Rounds }
            { $topology } {
                Measure-Topology -Demo $demo -Topology $topology -Rounds $Rounds -Megabytes $Megabytes, (10 * $Megabytes)
            }
            default { Measure-Recipe -Demo $demo -Rounds $Rounds -Megabytes $Megabytes, (10 * $Megabytes) }
        }
    }
    catch {
        throw "The part '$Part' failed, and its logs are in $(Save-DemoEvidence $demo "pauses/$Part"): $_"
    }
    finally {
        Close-Demo -Demo $demo
    }
}

# Deploys two clustered releases of Redis without the recipe. The given command stands in for the copy hooks.
function Start-NoCopyFleet {
    param([pscustomobject] $Demo, [string[]] $Hook)
    # The driver then sets no password.
    $Demo.WithoutCutover = $true
    Start-CutoverFleet -Demo $Demo
    $older, $newer = foreach ($version in '1.0', '2.0') {
        $tree = (New-Item -ItemType Directory -Path (Join-Path $Demo.Folder $version)).FullName
        Set-Content "$tree/redis.conf" 'protected-mode no', 'save ""', 'maxclients 60000', 'tcp-backlog 4096'
        $parameters = @{
            Start = "$(Get-DemoProgram -Demo $Demo -Version $version)/redis-server", 'redis.conf'; Port = 'tcp/6379'
            Strategy = 'Cutover'; Clustered = $true; MigrationStart = 'Manual'; MigrateHook = $Hook; ReverseHook = $Hook
        }
        New-AppRelease $tree $Demo.Application $version -SigningKey $Demo.SigningKey @parameters
    }
    Publish-DemoRelease -Demo $Demo -Release $older
    Publish-StandbyRelease -Demo $Demo -Release $newer
}

function Measure-Overhead {
    param([pscustomobject] $Demo, [int] $Rounds)
    Start-NoCopyFleet -Demo $Demo -Hook '/bin/true'
    Measure-SwitchRound -Demo $Demo -Case 'no-op hooks, 3 nodes' -Rounds $Rounds -NoCopy
}

function Measure-Recipe {
    param([pscustomobject] $Demo, [int] $Rounds, [int[]] $Megabytes)
    Start-CutoverFleet -Demo $Demo
    Start-CutoverService -Demo $Demo -Release (New-CutoverRelease -Demo $Demo -Version '1.0') -Megabytes $Megabytes[0]
    Publish-StandbyRelease -Demo $Demo -Release (New-CutoverRelease -Demo $Demo -Version '2.0')
    foreach ($size in $Megabytes) {
        $case = "$($Demo.Title), $size MB"
        $null = Invoke-Driver -Demo $Demo -Step SetData -With @{ Megabytes = $size }
        Measure-SwitchRound -Demo $Demo -Case $case -Rounds $Rounds
        $null = Invoke-Driver -Demo $Demo -Step AssertData
        $measurePeer = $script:Peers[$Demo.Application]
        if (-not $measurePeer) { continue }
        # Each run of a peer loads its own data, which takes much longer than a switch.
        foreach ($round in 1..[math]::Min($Rounds, 3)) {
            $peer = & $measurePeer -Demo $Demo -Megabytes $size
            New-Sample -Table 'Pause (ms)' -Case "$case, $($peer.Name)" -Values ([ordered]@{ pause = $peer.Milliseconds })
        }
    }
}

# Both releases run Debian's program. A setting tells the clients which one serves them.
function Measure-ImportedServer {
    param([pscustomobject] $Demo, [int] $Rounds)
    $program = $script:HandoverPrograms | Where-Object Name -EQ $Demo.Application
    Start-HandoverHost -Demo $Demo
    # As in the other parts. Without it, Redis saves all data in the pause.
    $cli = "redis-cli -a $($Demo.Driver.Password)"
    $null = Invoke-VmTestbedCommand $Demo.Hosts "$cli CONFIG SET appendonly yes; $cli CONFIG REWRITE"
    $null = Import-Program -Demo $Demo -Program $program -Version 1.0
    $older, $newer = '1.0', '2.0' | ForEach-Object { Join-Path $Demo.Folder "$($program.Name)-$_" }
    Copy-Item $older $newer -Recurse
    Add-Content "$newer/$($program.Name).conf" ($program.Name -eq 'redis' ? 'maxmemory 64gb' : "cluster_name = 'release 2.0'")
    $imported = Get-Content "$older/release.json" | ConvertFrom-Json -AsHashtable
    $release = New-AppRelease $newer $program.Name 2.0 -Recipe $program.Name -User $imported.user -MigrationStart Manual `
        -Environment (@{} + ($imported['environment'] ?? @{})) -SigningKey $Demo.SigningKey -Force
    Publish-StandbyRelease -Demo $Demo -Release $release
    $endpoint = Get-CutoverEndpoint $Demo | Where-Object port -EQ $program.Port
    Measure-SwitchRound -Demo $Demo -Case "$($program.Title), imported" -Rounds $Rounds -Endpoint $endpoint
}

function Measure-Topology {
    param([pscustomobject] $Demo, [string] $Topology, [int] $Rounds, [int[]] $Megabytes)
    $Demo.Driver.Topology, $Demo.Driver.Imports = $Topology, $true
    Start-CutoverFleet -Demo $Demo -With @{ Systemd = $true }
    $on = @{ Application = $Demo.Application; Node = $Demo.VmNodes }
    $import = @{ Recipe = $Demo.Recipe; Path = Join-Path $Demo.Folder '1.0'; SigningKey = $Demo.SigningKey }
    $unit = Start-HostService -Demo $Demo -Megabytes $Megabytes[0]
    $null = Import-AppVersion @on @import -Version 1.0 -Unit $unit -Force 6>$null
    if ($Topology -eq 'standbys') { $null = Set-AppSetting @on -Name POSTGRES_COPY_METHOD -Value physical }
    Publish-StandbyRelease -Demo $Demo -Release (New-ReleaseAfterImport -Demo $Demo)
    foreach ($size in $Megabytes) {
        $null = Invoke-Driver -Demo $Demo -Step SetData -With @{ Megabytes = $size }
        Measure-SwitchRound -Demo $Demo -Case "$($Demo.Title) with $Topology, $size MB" -Rounds $Rounds
    }
}

# Switches forward and back in each round. Returns samples only if the history passes its check.
function Measure-SwitchRound {
    param([pscustomobject] $Demo, [string] $Case, [int] $Rounds, [switch] $NoCopy, [hashtable[]] $Endpoint)
    Start-Workload -Demo $Demo -Endpoint ($Endpoint ?? (Get-CutoverEndpoint $Demo)) -IntervalMilliseconds 10 `
        -RequestTimeoutSeconds $Demo.TimeoutSeconds
    Wait-Workload -Demo $Demo
    $pauses = foreach ($version in @('2.0', '1.0') * $Rounds) {
        Set-WorkloadStage -Demo $Demo -Name 'switch' -Switches 1
        $null = Switch-AppVersion $Demo.Application $version -Node $Demo.VmNodes -MaxPause $BenchmarkPauseLimit 6>$null
        Set-WorkloadStage -Demo $Demo -Name 'between'
        Wait-Workload -Demo $Demo -Requests 50
        Get-LastPause -Demo $Demo -Version $version
    }
    $report = Complete-Workload -Demo $Demo
    # Without a copy, only the clients' errors can be judged.
    if ($NoCopy) { $report.Violations = @($report.Violations | Where-Object Kind -Match 'error|reconnect|incomplete') }
    Assert-History -Report $report
    Write-Done -Demo $Demo "Measured $Case"
    $stages = @($report.Stages | Where-Object Stage -EQ 'switch')
    foreach ($index in 0..($pauses.Count - 1)) {
        $pause = $pauses[$index]
        $values = [ordered]@{
            'pause' = $pause.PauseMs; 'without hooks' = $pause.PauseMs - $pause.HookMs; 'drain' = $pause.DrainMs
            'slowest request' = $stages[$index].SlowestMs
        }
        New-Sample -Table 'Pause (ms)' -Case "$Case, $($pause.To -eq '2.0' ? 'forward' : 'back')" -Values $values
    }
}
