<#
.SYNOPSIS
    Upgrades a running fleet from an earlier commit of VersionManager to this build, and checks that nothing is lost.
.DESCRIPTION
    The earlier build installs three testbed nodes and starts Redis with two replicas, SourceRouter, and a web application behind
    the gateway. While clients use all three, Install-VmNode replaces the daemons one at a time. Every guest must keep its process
    id, and every acknowledged write must be present. No request may fail. One new daemon is then restarted. The adopted guests
    run commands and hooks, and are upgraded and stopped. An etcd cluster is also switched between the two builds' recipes after
    each replacement. The earlier build must be 0.6.0 or later.

    Needs root. A failed run leaves the nodes' logs and state files in out/compat/failed.
.EXAMPLE
    ./build.sh compat -From abdca0c4
.EXAMPLE
    ./build.sh compat -FromBuild ../earlier-checkout/out
#>
[CmdletBinding(DefaultParameterSetName = 'Commit')]
param(
    # A commit, tag or branch. It is built once, in out/compat.
    [Parameter(Mandatory, ParameterSetName = 'Commit')]
    [string] $From,

    # The out folder of an earlier build, or an unpacked package.
    [Parameter(Mandatory, ParameterSetName = 'Build')]
    [string] $FromBuild,

    # How long clients run after each replacement. The default is longer than the daemons' heartbeat interval.
    [ValidateRange(1, 3600)]
    [int] $MixedSeconds = 15,

    # The time limit of each wait.
    [ValidateRange(1, 3600)]
    [int] $TimeoutSeconds = 120,

    # The output of this build.
    [string] $Artifacts = (Join-Path $PSScriptRoot '../out')
)

Set-StrictMode -Version 3.0
$ErrorActionPreference = 'Stop'
& (Join-Path $PSScriptRoot '../scripts/build/PlainOutput.ps1')
Import-Module (Join-Path $PSScriptRoot 'Compat/VersionManager.Compat.psm1')

$Artifacts = Convert-Path -LiteralPath $Artifacts
$earlier = $From ? (Build-Commit -Commit $From -Cache (Join-Path $Artifacts 'compat')) : (Convert-Path -LiteralPath $FromBuild)
# Otherwise the run would pass with this build's module in its place.
if (-not (Test-Path -LiteralPath "$earlier/module/VersionManager")) { throw "'$earlier' is not a build: it has no module." }
Invoke-CompatibilityRun -Earlier $earlier -Artifacts $Artifacts -MixedSeconds $MixedSeconds -TimeoutSeconds $TimeoutSeconds
