# Rollouts of nginx on a testbed under load. docs/internals/benchmarks.md describes them.
Set-StrictMode -Version 3.0
$ErrorActionPreference = 'Stop'

Import-Module (Join-Path $PSScriptRoot '../testbed/VersionManager.Testbed.psd1')
Import-Module (Join-Path $PSScriptRoot '../demo/VersionManager.Demo.psm1')
Import-Module (Join-Path $PSScriptRoot '../clients/VersionManager.Clients.psm1')
foreach ($part in Get-ChildItem $PSScriptRoot -Filter '*.ps1') { . $part.FullName }
