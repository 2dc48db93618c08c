# One file a concern.
Set-StrictMode -Version 3.0
$ErrorActionPreference = 'Stop'

# The shipped helpers. Wait-Until is exported again from here.
Import-Module (Join-Path $PSScriptRoot '../../../module/testbed/VersionManager.Testbed.psd1')

$parts = 'Repository', 'TestedModule', 'TestFleet', 'TestRelease', 'TestImage', 'FakeNode', 'FakeAnswer', 'FakeList', 'Session',
    'FakeComparison', 'FakeCutover', 'FakeHandover', 'FakeRollout', 'FakeHistory', 'FakeJournal', 'Assertion', 'TestGuide',
    'Port', 'Host', 'Sql', 'Conformance'
foreach ($part in $parts) {
    . (Join-Path $PSScriptRoot "$part.ps1")
}

# No hosts and processes stay behind, also after an interrupted run.
$ExecutionContext.SessionState.Module.OnRemove = {
    Remove-TestFleet
    Close-FakeFleet
    Close-Session
    if ($script:dataFolder) { Remove-Item $script:dataFolder -Recurse -Force }
}
