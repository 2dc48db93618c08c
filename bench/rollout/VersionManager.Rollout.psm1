# Rollouts of nginx on a testbed under load. docs/internals/benchmarks.md describes them.
Set-StrictMode -Version 3.0
$ErrorActionPreference = 'Stop'

Import-Module (Join-Path $PSScriptRoot '../../module/testbed/VersionManager.Testbed.psd1')
Import-Module (Join-Path $PSScriptRoot '../../scripts/demo/VersionManager.Demo.psm1')
Import-Module (Join-Path $PSScriptRoot '../../scripts/clients/VersionManager.Clients.psm1')
. (Join-Path $PSScriptRoot '../Median.ps1')
foreach ($part in Get-ChildItem $PSScriptRoot -Filter '*.ps1') { . $part.FullName }
