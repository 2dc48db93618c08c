<#
.SYNOPSIS
    Measures Invoke-DatabaseUpgrade beside pg_upgradecluster for PostgreSQL, and beside a restart for Redis.
.DESCRIPTION
    Prints a Markdown report, and writes it to upgrade.md and every sample to upgrade.json. The method is in
    docs/internals/benchmarks.md. Needs root, micromamba, and the output of 'build.ps1 Build'.
.EXAMPLE
    ./build.sh bench upgrade -Scale 0, 50
#>
[CmdletBinding()]
param(
    # The sizes, as pgbench's scale of 15 MB each, or shapes. 0 is an empty server, 'tables' has 5,000 tables, 'gin' two GIN
    # indexes, 'databases' 40 empty databases, 'partitions' 1,000 partitions, and 'objects' 20,000 large objects. 'busy' is 50
    # under pgbench. 'redis' has 5 million keys, as has 'redis-aof' with an append-only file, and 'redis-hash' has them as the
    # fields of one key. 'tables:500' sets another number.
    [string[]] $Scale = '0,gin,tables,databases,busy,200,500,redis',

    [ValidateRange(1, 100)]
    [int] $Rounds = 3,

    # Where the build put the module and the daemon.
    [string] $Artifacts = (Join-Path $PSScriptRoot '../out'),

    # The folder for the report.
    [string] $Results = (Join-Path $Artifacts 'upgrade')
)

Set-StrictMode -Version 3.0
$ErrorActionPreference = 'Stop'
& (Join-Path $PSScriptRoot '../scripts/build/PlainOutput.ps1')
Import-Module (Join-Path $PSScriptRoot 'cutover/VersionManager.CutoverBenchmark.psm1')

$scales = @($Scale -split ',' -ne '')
$null = New-Item -ItemType Directory -Path $Results -Force
$samples = @(Measure-UpgradeBenchmark -Scale $scales -Rounds $Rounds -Artifacts $Artifacts)
ConvertTo-Json $samples | Set-Content (Join-Path $Results 'upgrade.json')
Format-BenchmarkReport -Samples $samples -Command "./build.sh bench upgrade -Scale $($scales -join ',')" -Title 'One command' |
    Tee-Object (Join-Path $Results 'upgrade.md')
