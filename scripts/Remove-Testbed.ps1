<#
.SYNOPSIS
    Removes a testbed that New-Testbed.ps1 made, completely: processes, guests, namespaces, links, control groups and files.
.DESCRIPTION
    Finds what to remove by the testbed's name, not from a record, so that it also cleans up after a crash. If there is no such
    testbed, it does nothing.
.EXAMPLE
    ./scripts/Remove-Testbed.ps1 -Name trial
#>
[CmdletBinding(SupportsShouldProcess)]
param(
    [string] $Name = 'default',

    # Time limit for the nodes' processes to exit.
    [ValidateRange(1, 600)]
    [int] $TimeoutSeconds = 30
)

Set-StrictMode -Version 3.0
$ErrorActionPreference = 'Stop'
& (Join-Path $PSScriptRoot 'build/PlainOutput.ps1')
Import-Module (Join-Path $PSScriptRoot '../module/testbed/VersionManager.Testbed.psd1')

Assert-TestbedName $Name
$plan = 'end its processes, remove its namespaces, links, control groups and files'
if (-not $PSCmdlet.ShouldProcess("testbed $Name", $plan)) { return }
Remove-VmTestbed -Name $Name -TimeoutSeconds $TimeoutSeconds -Confirm:$false
