# The measurements of Start-PauseBenchmark.ps1 and Start-HandoverBenchmark.ps1.
Set-StrictMode -Version 3.0
$ErrorActionPreference = 'Stop'

Import-Module (Join-Path $PSScriptRoot '../../module/testbed/VersionManager.Testbed.psd1')
Import-Module (Join-Path $PSScriptRoot '../../scripts/demo/VersionManager.Demo.psm1')
Import-Module (Join-Path $PSScriptRoot '../../scripts/clients/VersionManager.Clients.psm1')
. (Join-Path $PSScriptRoot '../Median.ps1')
# The demos' files are dot-sourced, because they import the cmdlets and set preferences only for their own module.
$demos = Join-Path $PSScriptRoot '../../scripts/cutover'
foreach ($part in Get-ChildItem $demos, $PSScriptRoot -Recurse -Filter '*.ps1') { . $part.FullName }
