<#
.SYNOPSIS
    Breaks things during upgrades, and checks that nothing is lost.
.DESCRIPTION
    Starts a fleet of three nodes on a testbed. Each run moves it to the next version under a constant client load, and retires
    the old version or rolls back to it. Meanwhile one or two faults occur: a program is killed, power or network are cut, a disk
    fills, a file is damaged, garbage arrives, rules are flushed, operators contradict each other. After each run every request
    has a response, every acknowledged write is there, every operation has finished, and the nodes have no process, mount,
    control group, link, rule or file more than before. Memory and descriptors are within bounds (tests/Faults/irislog).
    A run's seed chooses its faults, their moments and nodes. Prints each run, and the faults by kind. A failed run's logs are
    kept, and the next run begins with a new fleet. Leaves nothing else behind, also after Ctrl-C. Needs root, loop devices, and
    the output of 'build.ps1 Faults'.
    With -Calm nothing is broken: one fleet is upgraded back and forth under load for as long as it is to be watched, and the
    memory and the descriptors of its daemons are printed after each run.

    With -Application redis, postgresql or etcd, each run is a cutover of three nodes with one fault in one phase, followed by a
    cutover without a fault. The clients' history is checked. Any 96 consecutive seeds cover every fault in every phase.

    With -Handovers, each run imports, restarts or exports one of Debian's servers on one node with systemd, with one fault in
    one step. A watcher checks that no two servers have the data folder. Any 96 consecutive seeds cover every case.
.EXAMPLE
    ./build.sh faults -Application postgresql -Handovers -Seed 1 -Count 50
.EXAMPLE
    ./build.sh faults -Application redis -Seed 1 -Count 100
.EXAMPLE
    ./build.sh faults -Count 200
.EXAMPLE
    ./build.sh faults -Seed 17 -Count 1
.EXAMPLE
    ./build.sh faults -Fault daemon-killed, power-cut
.EXAMPLE
    ./build.sh faults -Calm -Minutes 30
#>
[CmdletBinding()]
param(
    # The first run's seed; each further run has the next number. The default is based on the time.
    [ValidateRange(0, [int]::MaxValue)]
    [int] $Seed = [DateTimeOffset]::UtcNow.ToUnixTimeSeconds() % 1000000,

    [ValidateRange(1, 100000)]
    [int] $Count = 20,

    # Only these faults; the seeds choose everything else. The names are in the summary of each run of the suite.
    [string[]] $Fault = @(),

    # No fault at all.
    [switch] $Calm,

    # Begins runs for so long, however many they are.
    [ValidateRange(1, 10000)]
    [int] $Minutes,

    # Runs after which the fleet is recreated: it remembers each version that it ever ran. With -Calm it never is.
    [ValidateRange(1, 1000)]
    [int] $RunsPerFleet = 25,

    # irislog upgrades through the gateway. The others cut over with their recipes.
    [ValidateSet('irislog', 'redis', 'postgresql', 'etcd', 'mysql', 'mariadb')]
    [string] $Application = 'irislog',

    # Imports, restarts and exports in place of cutovers, for redis, postgresql, etcd or mariadb.
    [switch] $Handovers,

    # Replicated servers in place of independent ones: any topology of Start-Demo.ps1 except standbys. 'single' imports
    # one of Debian's servers, and adds clients of its Unix socket.
    [string] $Topology,

    # Where the build put the module, the daemon and the samples, and where the logs of failed runs go.
    [string] $Artifacts = (Join-Path $PSScriptRoot '../out'),

    # Multiplies the suite's time limits and the cutovers' pause limit, for a slow or busy machine.
    [ValidateRange(1, 10)]
    [double] $TimeoutFactor = 1,

    # The number of nodes in a cutover of a recipe, if not three. A seed then chooses other nodes.
    [ValidateRange(2, 3)]
    [int] $Nodes,

    # Milliseconds between the requests of each client in a cutover. By default, the clients take most of a slow machine.
    [ValidateRange(1, 1000)]
    [int] $Pause
)

Set-StrictMode -Version 3.0
$ErrorActionPreference = 'Stop'
& (Join-Path $PSScriptRoot '../scripts/build/PlainOutput.ps1')
# This path also works from the link to this file in scripts/.
Import-Module (Join-Path $PSScriptRoot '../tests/Faults/VersionManager.Faults.psm1')

# From a command line, several names come as one word.
$Fault = @($Fault -split ',' | Where-Object { $_ })
$passed = Invoke-FaultSuite -Application $Application -Seed $Seed -Count $Count -Minutes $Minutes -Fault $Fault -Calm:$Calm `
    -RunsPerFleet $RunsPerFleet -Artifacts $Artifacts -TimeoutFactor $TimeoutFactor -Handovers:$Handovers -Topology $Topology `
    -Nodes $Nodes -Pause $Pause
if (-not $passed) { exit 1 }
