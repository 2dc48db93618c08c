# A MySQL primary with two replicas keeps every acknowledged write.

BeforeDiscovery { $noMysql = -not (Get-Command micromamba -ErrorAction Ignore) }

Describe 'The MySQL demo with replicas' -Tag DataSafety -Skip:$noMysql {
    BeforeAll { Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing') }

    It 'goes through an import, three switches and a failover' {
        $demo = (Get-RepositoryScript 'Start-Demo.ps1'), '-Application', 'mysql', '-Topology', 'replicas', '-Pause', 50, '-Json'
        $output = & (Join-Path $PSHOME pwsh) -NoProfile -NonInteractive -File @demo 2>"$TestDrive/errors"
        $LASTEXITCODE | Should -Be 0 -Because (@(Get-Content "$TestDrive/errors") + $output -join "`n")

        $summary = $output | ConvertFrom-Json
        $summary.Violations | Should -BeNullOrEmpty
        ($summary.Stages | Where-Object Stage -Like 'after *').Servers -replace '^MySQL (8\.\d).*(\d)\)$', '$1 n$2' |
            Should -Be '8.0 n1', '8.4 n1', '8.0 n1', '8.4 n1', '8.4 n2'
    }
}
