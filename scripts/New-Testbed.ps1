<#
.SYNOPSIS
    Starts a testbed: New-VmTestbed of this checkout, with the arguments unchanged. Remove-Testbed.ps1 removes it.
.DESCRIPTION
    For the parameters, import module/testbed/VersionManager.Testbed.psd1 and run Get-Help New-VmTestbed. Needs root.
.EXAMPLE
    $nodes = ./scripts/New-Testbed.ps1 -Name trial -Nodes 3
    ssh -i $nodes[0].KeyFile -o UserKnownHostsFile=$($nodes[0].KnownHostsPath) root@$($nodes[0].Address)
#>
[CmdletBinding()]
param(
    [string] $Name,
    [int] $Nodes,
    [int] $DiskMegabytes,
    [double] $DelayMilliseconds,
    [double] $MegabitsPerSecond,
    [double] $LossPercent,
    [string] $Topology,
    [int] $TimeoutSeconds,
    [switch] $Temporary,
    [string] $DiskFileSystem,
    [switch] $Systemd
)

Set-StrictMode -Version 3.0
$ErrorActionPreference = 'Stop'
& (Join-Path $PSScriptRoot 'build/PlainOutput.ps1')
Import-Module (Join-Path $PSScriptRoot '../module/testbed/VersionManager.Testbed.psd1')

New-VmTestbed @PSBoundParameters
