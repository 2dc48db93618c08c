# The web demos.

BeforeAll {
    Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')

    # Runs a demo in its own process, checks its exit status, and returns its summary.
    function Invoke-Demo {
        param([string] $Application, [string[]] $Arguments = @(), [int] $Status = 0)
        $log = Join-Path $TestDrive 'errors.log'
        $command = @((Get-RepositoryScript 'Start-Demo.ps1'), '-Application', $Application, '-Json') + $Arguments
        $output = & (Join-Path $PSHOME pwsh) -NoProfile -NonInteractive -File @command 2>$log
        $LASTEXITCODE | Should -Be $Status -Because (@(Get-Content $log) + $output -join "`n")
        $output | ConvertFrom-Json
    }

    # The versions that served at the start and after each step.
    function Get-ServingVersion {
        param([pscustomobject] $Summary)
        $Summary.Stages | Where-Object Stage -Match '^(before|after)' | ForEach-Object { $_.Versions -join '+' }
    }
}

Describe 'The Django demo' -Tag Long {
    It 'upgrades and rolls back one node with no failed request and no duplicate row' {
        $summary = Invoke-Demo django '-Nodes', 1
        $summary.Violations | Should -BeNullOrEmpty
        Get-ServingVersion $summary | Should -Be '1.0', '2.0', '1.0', '2.0', '2.0'
    }
}

Describe 'A web demo on two nodes' -Tag Long {
    It 'upgrades and rolls back <_> with no failed request and no duplicate row' -ForEach 'django', 'nginx' {
        $summary = Invoke-Demo $_
        $summary.Violations | Should -BeNullOrEmpty
        Get-ServingVersion $summary | Should -Be '1.0', '2.0', '1.0', '2.0', '2.0'
    }

    It 'does the same for <_>, whose streams stay with 1.0 until it stops' -ForEach 'nodejs', 'grpc' {
        $summary = Invoke-Demo $_
        $summary.Violations | Should -BeNullOrEmpty
        Get-ServingVersion $summary | Should -Be '1.0', '1.0+2.0', '1.0', '1.0+2.0', '2.0'
    }

    It 'neither loses nor repeats a write of <_> when the guest and the daemon are killed' -ForEach 'django', 'nodejs' {
        $summary = Invoke-Demo $_ '-Faults'
        $summary.Violations | Should -BeNullOrEmpty
        $summary.Stages.Stage -match '^after .* crash$' | Should -HaveCount 3
    }

    It 'fails with duplicate rows if the releases have no strategy' {
        (Invoke-Demo django '-WithoutStrategy' -Status 1).Violations.Kind | Should -Contain 'write applied twice'
    }
}
