# The parts of Test-Compatibility.ps1. A run is a demo (New-Demo), which the functions take as -Run.
Set-StrictMode -Version 3.0
$ErrorActionPreference = 'Stop'
$ProgressPreference = 'SilentlyContinue'

Import-Module (Join-Path $PSScriptRoot '../../module/testbed/VersionManager.Testbed.psd1')
Import-Module (Join-Path $PSScriptRoot '../../scripts/demo/VersionManager.Demo.psm1')
Import-Module (Join-Path $PSScriptRoot '../../scripts/clients/VersionManager.Clients.psm1')
foreach ($part in 'EarlierBuild', 'Applications', 'Clients', 'Checks', 'Cluster', 'Run') {
    . (Join-Path $PSScriptRoot "$part.ps1")
}
Export-ModuleMember -Function Build-Commit, Invoke-CompatibilityRun
