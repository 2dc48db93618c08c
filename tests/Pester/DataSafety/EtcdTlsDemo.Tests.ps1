# The demo of three etcd members that require certificates of clients and peers.

Describe 'The demo of etcd with TLS' -Tag DataSafety {
    BeforeAll { Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing') }

    It 'loses nothing in an import, three switches and a failover' {
        $demo = (Get-RepositoryScript 'Start-Demo.ps1'), '-Application', 'etcd', '-Topology', 'tls', '-Json'

        $output = & (Join-Path $PSHOME pwsh) -NoProfile -NonInteractive -File @demo 2>"$TestDrive/errors"

        $LASTEXITCODE | Should -Be 0 -Because (@(Get-Content "$TestDrive/errors") + $output -join "`n")
        $summary = $output | ConvertFrom-Json
        $summary.Violations | Should -BeNullOrEmpty
        $summary.Handovers.Handover | Should -Be 'import'
        $summary.Switches.To | Should -Be '2.0', '1.0', '2.0'
        ($summary.Stages | Where-Object Stage -EQ 'after failover').Writes | Should -BeGreaterThan 0
    }
}
