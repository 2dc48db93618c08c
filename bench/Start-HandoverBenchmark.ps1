<#
.SYNOPSIS
    Measures the pauses of imports, restarts and exports, and the throughput of imported servers.
.DESCRIPTION
    Compares Debian's PostgreSQL and Redis with the same servers under systemd. Prints a Markdown report, and writes it to
    handovers.md and every sample to handovers.json. docs/internals/benchmarks.md describes the method. Needs root, and the
    output of 'build.ps1 Build'.
.EXAMPLE
    ./build.sh bench handovers
.EXAMPLE
    ./build.sh bench handovers -Rounds 10 -ThroughputRounds 0
#>
[CmdletBinding()]
param(
    # Each round has a restart by systemd, an import, a restart and an export of each program.
    [ValidateRange(0, 100)]
    [int] $Rounds = 5,

    # Each round runs every load for about a second, against the imported server and against the host's.
    [ValidateRange(0, 1000)]
    [int] $ThroughputRounds = 30,

    # Gives both hosts a stateful firewall.
    [switch] $Firewall,

    # Where the build put the module and the daemon.
    [string] $Artifacts = (Join-Path $PSScriptRoot '../out'),

    # The folder for the report.
    [string] $Results = (Join-Path $Artifacts 'handovers')
)

Set-StrictMode -Version 3.0
$ErrorActionPreference = 'Stop'
& (Join-Path $PSScriptRoot '../scripts/build/PlainOutput.ps1')
Import-Module (Join-Path $PSScriptRoot 'cutover/VersionManager.CutoverBenchmark.psm1')

if ($Rounds + $ThroughputRounds -eq 0) { throw 'With -Rounds 0 and -ThroughputRounds 0, there is nothing to measure.' }
$null = New-Item -ItemType Directory -Path $Results -Force
$samples = @(Measure-HandoverBenchmark -Rounds $Rounds -ThroughputRounds $ThroughputRounds -Artifacts $Artifacts `
        -Firewall:$Firewall)
ConvertTo-Json $samples | Set-Content (Join-Path $Results 'handovers.json')
$command = "./build.sh bench handovers -Rounds $Rounds -ThroughputRounds $ThroughputRounds$($Firewall ? ' -Firewall' : '')"
Format-HandoverReport -Samples $samples -Command $command | Tee-Object (Join-Path $Results 'handovers.md')
