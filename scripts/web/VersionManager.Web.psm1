# Upgrades of web applications under load, with the single strategy. README.md describes the drivers.
Set-StrictMode -Version 3.0
$ErrorActionPreference = 'Stop'

Import-Module (Join-Path $PSScriptRoot '../../module/testbed/VersionManager.Testbed.psd1')
Import-Module (Join-Path $PSScriptRoot '../demo/VersionManager.Demo.psm1')
Import-Module (Join-Path $PSScriptRoot '../clients/VersionManager.Clients.psm1')
foreach ($part in Get-ChildItem $PSScriptRoot -Depth 1 -Filter '*.ps1') { . $part.FullName }
