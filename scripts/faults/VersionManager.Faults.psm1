# One file a concern; the faults have one for each family.
Set-StrictMode -Version 3.0
$ErrorActionPreference = 'Stop'

Import-Module (Join-Path $PSScriptRoot '../testbed/VersionManager.Testbed.psd1')
Import-Module (Join-Path $PSScriptRoot '../demo/VersionManager.Demo.psd1')
Import-Module (Join-Path $PSScriptRoot '../cutover/VersionManager.Cutover.psm1')
$parts = @(
    'Fleet', 'Releases', 'Operators', 'Nodes', 'Processes'
    'Plan', 'Kills', 'Outages', 'Disks', 'Network', 'Contradictions'
    'Run', 'Leftovers', 'Checks', 'Summary'
    'Nodes', 'Gates', 'Fleet', 'Faults', 'Plan', 'Run', 'Summary' | ForEach-Object { "cutover/$_" }
)
foreach ($part in $parts) {
    . (Join-Path $PSScriptRoot "$part.ps1")
}
