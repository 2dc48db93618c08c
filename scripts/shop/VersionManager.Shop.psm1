# The demo of a shop that computes tax wrongly: comparison, the rollout's gate, and repair.
Set-StrictMode -Version 3.0
$ErrorActionPreference = 'Stop'

Import-Module (Join-Path $PSScriptRoot '../../module/testbed/VersionManager.Testbed.psd1')
Import-Module (Join-Path $PSScriptRoot '../demo/VersionManager.Demo.psm1')
Import-Module (Join-Path $PSScriptRoot '../clients/VersionManager.Clients.psm1')
foreach ($part in Get-ChildItem $PSScriptRoot -Filter '*.ps1') { . $part.FullName }
