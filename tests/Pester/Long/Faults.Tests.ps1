# The fault suite of './build.sh faults': two runs of it, so that it keeps working.

BeforeAll {
    Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
}

Describe 'Start-FaultSuite.ps1' -Tag Long {
    It 'upgrades a fleet on which the daemon is killed, and ends between two writes' {
        $suite = '-NoLogo', '-NoProfile', '-NonInteractive', '-File', (Get-RepositoryFile 'tests/Start-FaultSuite.ps1')
        $said = & (Join-Path $PSHOME pwsh) @suite -Seed 1 -Count 2 -Fault 'daemon-killed,crash-at-write' 2>&1
        $LASTEXITCODE | Should -Be 0 -Because ($said -join "`n")
        $said | Should -Contain '2 of 2 runs held.'
    }
}
