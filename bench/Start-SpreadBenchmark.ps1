<#
.SYNOPSIS
    Runs the main demo on many nodes with this build and an earlier one, and compares time and CPU by step.
.DESCRIPTION
    Both builds run the same sample and client. CPU time is that of the whole machine, so run nothing else meanwhile. The report
    is printed and written to spread.md. Needs root and the output of 'build.ps1 Build'.
.EXAMPLE
    ./build.sh bench spread
#>
[CmdletBinding()]
param(
    # The earlier commit. It is built once, into out/compat.
    [string] $From = '139efe0',

    # An existing build of that commit.
    [string] $FromBuild,

    [ValidateRange(2, 32)]
    [int] $Nodes = 32,

    # Runs of each build.
    [ValidateRange(1, 20)]
    [int] $Rounds = 2,

    # Where the build put the module and the daemon.
    [string] $Artifacts = (Join-Path $PSScriptRoot '../out'),

    # The folder for the report.
    [string] $Results = (Join-Path $Artifacts 'spread')
)

Set-StrictMode -Version 3.0
$ErrorActionPreference = 'Stop'
& (Join-Path $PSScriptRoot '../scripts/build/PlainOutput.ps1')
Import-Module (Join-Path $PSScriptRoot '../module/testbed/VersionManager.Testbed.psd1')
. (Join-Path $PSScriptRoot '../tests/Compat/EarlierBuild.ps1')

# Returns a row of the report.
function Measure-Demo {
    param([string] $Name, [string] $Build, [int] $Nodes)
    $arguments = '-File', (Join-Path $PSScriptRoot '../scripts/Start-Demo.ps1'), '-Nodes', $Nodes, '-Artifacts', $Build, '-Json'
    $summary = & (Join-Path $PSHOME pwsh) -NoProfile @arguments | ConvertFrom-Json
    if ($LASTEXITCODE -ne 0) { throw "The demo failed with $Name. Its output is above." }
    $spread, $stop, $requests = $summary.Steps.Spread, $summary.Steps.Stop, $summary.Requests
    $seconds = $spread.Seconds, $spread.CpuSeconds, $stop.Seconds, $stop.CpuSeconds, ($requests.Slowest / 1000)
    "| $Name | $($seconds.ForEach({ '{0:f1}' -f $_ }) -join ' | ') | $($requests.Sent) |"
}

if (-not $FromBuild) { $FromBuild = Build-Commit -Commit $From -Cache (Join-Path $Artifacts 'compat') }
$earlier = [IO.Directory]::CreateTempSubdirectory('vm-spread-').FullName
try {
    $null = Invoke-Tool cp -a "$FromBuild/module" "$FromBuild/vmproxy" "$Artifacts/sourcerouter" $earlier
    $rows = foreach ($round in 1..$Rounds) {
        Measure-Demo -Name $From -Build $earlier -Nodes $Nodes
        Measure-Demo -Name 'this build' -Build $Artifacts -Nodes $Nodes
    }
}
finally {
    Remove-Item -LiteralPath $earlier -Recurse -Force
}
$null = New-Item -ItemType Directory -Path $Results -Force
@(
    "``./build.sh bench spread -Nodes $Nodes -Rounds $Rounds`` on $([Environment]::ProcessorCount) cores. Times are in seconds."
    ''
    '| build | spread | its CPU | stop of 1.0 | its CPU | slowest request | requests |'
    '| --- | ---: | ---: | ---: | ---: | ---: | ---: |'
    $rows
) | Tee-Object (Join-Path $Results 'spread.md')
