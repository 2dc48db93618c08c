# The fault suite: one runner, and a scenario for each kind of application.
Set-StrictMode -Version 3.0
$ErrorActionPreference = 'Stop'

Import-Module (Join-Path $PSScriptRoot '../../scripts/cutover/VersionManager.Cutover.psm1')
# Seeds choose faults by position, so the order of the files that define them must stay.
$parts = @(
    'Runner', 'Fleet', 'Operators', 'Nodes', 'Processes', 'NodeFaults'
    'Plan', 'Outages', 'Disks', 'Network', 'Contradictions' -replace '^', 'irislog/'
    'Releases', 'Nodes', 'Run', 'Leftovers', 'Checks', 'Scenario' -replace '^', 'irislog/'
    'Nodes', 'Clients', 'Gates', 'Switches', 'Faults', 'Plan', 'Run', 'Scenario' -replace '^', 'cutover/'
    'Imported', 'Patroni', 'Redis', 'Etcd', 'Mysql', 'Single' -replace '^', 'cutover/'
    'Handovers', 'Faults', 'Plan', 'Run', 'Scenario' -replace '^', 'handover/'
)
foreach ($part in $parts) { . (Join-Path $PSScriptRoot "$part.ps1") }
Export-ModuleMember -Function Invoke-FaultSuite
