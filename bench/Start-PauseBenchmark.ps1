<#
.SYNOPSIS
    Measures how long cutovers pause clients, and the memory for connections that wait.
.DESCRIPTION
    Prints a Markdown report, and writes it to pauses.md and every sample to pauses.json. If a part fails, the others still run
    and the exit status is 1. docs/internals/benchmarks.md describes the method. Needs root, and the output of 'build.ps1
    Build'.
.EXAMPLE
    ./build.sh bench pauses
.EXAMPLE
    ./build.sh bench pauses -Part overhead,redis -Rounds 10
.EXAMPLE
    ./build.sh bench pauses -Part copy -Megabytes 570 -Rounds 3
#>
[CmdletBinding()]
param(
    # Any of overhead, redis, postgresql, etcd, connections, copy, standbys, redis-sentinel, redis-cluster, mysql-replicas,
    # mariadb, mariadb-copy, redis-imported, postgresql-imported, postgresql-following and mariadb-following. The default is all.
    [string[]] $Part = @(),

    # Measurements per case.
    [ValidateRange(1, 100)]
    [int] $Rounds = 5,

    # Each program is measured with this much data, and with ten times as much.
    [ValidateRange(1, 1000)]
    [int] $Megabytes = 5,

    # Empty tables that the parts copy and mariadb-copy add. They then measure one size.
    [ValidateRange(0, 100000)]
    [int] $Tables = 0,

    [ValidateRange(1, 25000)]
    [int] $Connections = 10000,

    # Where the build put the module and the daemon.
    [string] $Artifacts = (Join-Path $PSScriptRoot '../out'),

    # The folder for the report.
    [string] $Results = (Join-Path $Artifacts 'pauses')
)

Set-StrictMode -Version 3.0
$ErrorActionPreference = 'Stop'
& (Join-Path $PSScriptRoot '../scripts/build/PlainOutput.ps1')
Import-Module (Join-Path $PSScriptRoot 'cutover/VersionManager.CutoverBenchmark.psm1')

$known = 'overhead', 'redis', 'postgresql', 'etcd', 'connections', 'copy', 'standbys', 'redis-sentinel', 'redis-cluster',
    'mysql-replicas', 'mariadb', 'mariadb-copy', 'redis-imported', 'postgresql-imported', 'postgresql-following',
    'mariadb-following'
# From a command line, several names come as one word.
$Part = $Part ? $Part -split ',' : $known
$unknown = @($Part | Where-Object { $_ -notin $known })
if ($unknown.Count) { throw "There is no part '$unknown'. There are: $($known -join ', ')." }
$null = New-Item -ItemType Directory -Path $Results -Force

$options = @{ Rounds = $Rounds; Megabytes = $Megabytes; Tables = $Tables; Connections = $Connections; Artifacts = $Artifacts }
$failures = @()
$samples = foreach ($name in $Part) {
    try { Measure-BenchmarkPart -Part $name @options }
    catch { $failures += "$_" }
}
if ($samples) {
    $command = "./build.sh bench pauses -Part $($Part -join ',') -Rounds $Rounds -Megabytes $Megabytes -Connections $Connections"
    if ($Tables) { $command += " -Tables $Tables" }
    ConvertTo-Json @($samples) | Set-Content (Join-Path $Results 'pauses.json')
    Format-BenchmarkReport -Samples $samples -Command $command | Tee-Object (Join-Path $Results 'pauses.md')
}
if ($failures) { throw ($failures -join "`n") }
