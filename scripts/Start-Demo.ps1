<#
.SYNOPSIS
    Upgrades a fleet to a version that cannot talk to the old one; no request fails.
.DESCRIPTION
    Starts a testbed, installs the daemon on its nodes over SSH, publishes version 1.0 of an application to all nodes, and starts
    a client that sends requests through them without pause. Then publishes 2.0 to one node only, from which it spreads by
    itself. In the end 1.0 is stopped everywhere and marked obsolete, and does not come back.
    The applications:
      sourcerouter  answers lookups and has no state
      cfs           a file system: every node migrates its blocks, and every file is read back
      irislog       a hierarchy of sensors: 2.0 travels from the root down, and every reading is read back
    With cfs and irislog, a node's power is cut during the upgrade, and a node is off while 1.0 is stopped.
    Prints each node's steps and times (the paper's Table 2), its time of arrival (Figure 8), and the client's report.
    Fails if a request failed. Leaves nothing behind, also after Ctrl-C. Needs root, and the output of 'build.ps1 Demo'.

    With redis, postgresql and etcd, the demo instead uses the program's recipe to cut over to 2.0, back to 1.0 and forward again
    under real clients. It prints the pauses, and fails if the clients' history shows a lost write or another violation.
    With postgresql, 1.0 is imported from Debian's service. In the end the node reboots, 2.0 is exported to systemd, and the
    daemon is uninstalled. With -Topology standbys, a primary and two standbys are imported, and the demo ends with a failover.

    With django, nodejs, grpc and nginx, it upgrades a web application with the single strategy, rolls back, upgrades again and
    stops 1.0. It fails if a request fails, or if an acknowledged order is not stored exactly once.

    With shop, a release computes the tax of 1 % of the orders wrongly. A comparison finds that and stops its rollout. Then the
    same fault is rolled out without the comparison, and the wrong orders are repaired. Every response and order is checked.
.EXAMPLE
    ./build.sh demo -Application postgresql -Megabytes 50
.EXAMPLE
    ./build.sh demo -Application postgresql -Topology standbys
.EXAMPLE
    ./build.sh demo -Nodes 12 -Isolation uml
.EXAMPLE
    ./build.sh demo -DelayMilliseconds 25 -LossPercent 1
.EXAMPLE
    ./build.sh demo -Application cfs -Nodes 4 -Json > summary.json
#>
[CmdletBinding()]
param(
    [ValidateSet('sourcerouter', 'cfs', 'irislog', 'redis', 'postgresql', 'etcd', 'mysql', 'mariadb',
        'django', 'nodejs', 'grpc', 'nginx', 'shop')]
    [string] $Application = 'sourcerouter',

    # The default is 8 for cfs and irislog, 1 for redis and postgresql, 2 for web applications and shop, and otherwise 3.
    # cfs, irislog and etcd need at least 3.
    [ValidateRange(1, 32)]
    [int] $Nodes,

    [ValidateSet('namespace', 'uml')]
    [string] $Isolation = 'namespace',

    # Time limit for the fleet to reach a version.
    [ValidateRange(10, 3600)]
    [int] $TimeoutSeconds = 300,

    # Of each node's link, as in New-VmTestbed: the delay each way, the rate, and how many packets are lost.
    [double] $DelayMilliseconds,
    [double] $MegabitsPerSecond,
    [double] $LossPercent,

    # Number of concurrent requests.
    [int] $Concurrency,

    # sourcerouter: the protocol between nodes, tcp or udp.
    [string] $Transport,

    # All but sourcerouter: milliseconds between two requests.
    [int] $Pause,

    # cfs and irislog: how long a node stays without power.
    [int] $OffSeconds,

    # redis, postgresql, etcd, mysql and mariadb: the size of the sample data. The default is 1.
    [ValidateRange(1, 10000)]
    [int] $Megabytes,

    # Replicated servers on three nodes. postgresql: standbys or patroni. redis: replicas, sentinel or cluster. etcd: tls.
    # mysql: replicas.
    [string] $Topology,

    # redis: upgrades without the cutover strategy. This loses writes, so the history check fails.
    [switch] $WithoutCutover,

    # Web applications: upgrades without the single strategy. This duplicates rows, so the check fails.
    [switch] $WithoutStrategy,

    # Web applications: also kills the new version's guest and the daemon on one node.
    [switch] $Faults,

    # Prints only the summary, as JSON; progress goes to standard error.
    [switch] $Json,

    # Where the build put the module, the daemon and the samples.
    [string] $Artifacts = (Join-Path $PSScriptRoot '../out')
)

Set-StrictMode -Version 3.0
$ErrorActionPreference = 'Stop'
& (Join-Path $PSScriptRoot 'build/PlainOutput.ps1')
Import-Module (Join-Path $PSScriptRoot 'demo/VersionManager.Demo.psm1')
$kind = switch ($Application) {
    { $_ -in 'redis', 'postgresql', 'etcd', 'mysql', 'mariadb' } { 'cutover' }
    { $_ -in 'django', 'nodejs', 'grpc', 'nginx' } { 'web' }
    default { $Application }
}
if ($kind -eq 'web') { Import-Module (Join-Path $PSScriptRoot 'web/VersionManager.Web.psm1') }
if ($kind -eq 'shop') { Import-Module (Join-Path $PSScriptRoot 'shop/VersionManager.Shop.psm1') }
if ($kind -eq 'cutover') { Import-Module (Join-Path $PSScriptRoot 'cutover/VersionManager.Cutover.psm1') }
$invoke, $format, $assert = @{
    sourcerouter = 'Invoke-SourceRouterDemo', 'Format-SourceRouterSummary', 'Assert-SourceRouterSummary'
    cfs          = 'Invoke-CfsDemo', 'Format-CfsSummary', 'Assert-CfsSummary'
    irislog      = 'Invoke-IrisLogDemo', 'Format-IrisLogSummary', 'Assert-IrisLogSummary'
    cutover      = 'Invoke-CutoverDemo', 'Format-CutoverSummary', 'Assert-CutoverSummary'
    web          = 'Invoke-WebDemo', 'Format-WebSummary', 'Assert-WebSummary'
    shop         = 'Invoke-ShopDemo', 'Format-ShopSummary', 'Assert-ShopSummary'
}[$kind]

# An option that only some applications have is a parameter of their demos.
$run = Get-Command $invoke
$options = @{}
$names = 'Concurrency', 'Transport', 'Pause', 'OffSeconds', 'Megabytes', 'Topology', 'WithoutCutover', 'WithoutStrategy',
    'Faults'
foreach ($name in $names) {
    if (-not $PSBoundParameters.ContainsKey($name)) { continue }
    if (-not $run.Parameters.ContainsKey($name)) { throw "The demo of '$Application' has no -$name. Leave it out." }
    $options[$name] = $PSBoundParameters[$name]
}

$links = @{}
foreach ($name in 'DelayMilliseconds', 'MegabitsPerSecond', 'LossPercent') {
    if ($PSBoundParameters.ContainsKey($name)) { $links[$name] = $PSBoundParameters[$name] }
}

if ($Topology -and -not $Nodes) { $Nodes = 3 }
$about = @{
    Application = $Application; Nodes = $Nodes; Isolation = $Isolation; TimeoutSeconds = $TimeoutSeconds
    Links = $links; Json = [bool]$Json; Artifacts = $Artifacts
}
$demo = New-Demo @about
try {
    $summary = & $run -Demo $demo @options
}
finally {
    Close-Demo -Demo $demo
}

if ($Json) { ConvertTo-Json -InputObject $summary -Depth 6 } else { & $format $summary }
& $assert $summary
