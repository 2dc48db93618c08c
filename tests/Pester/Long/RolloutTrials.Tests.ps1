# Rollouts of nginx under load. The script checks every response and stored order, and fails at the first violation.

BeforeAll {
    Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')

    function Invoke-Trial {
        param([string] $Part, [int] $Nodes)
        $script = Get-RepositoryFile 'bench/Start-RolloutBenchmark.ps1'
        $arguments = '-Part', $Part, '-Nodes', $Nodes, '-Rounds', 1, '-GoodRounds', 1, '-Results', $TestDrive
        $output = & (Join-Path $PSHOME pwsh) -NoProfile -NonInteractive -File $script @arguments 2>&1
        $LASTEXITCODE | Should -Be 0 -Because ($output -join "`n")
        Get-Content (Join-Path $TestDrive 'rollouts.json') | ConvertFrom-Json
    }
}

Describe 'Rollouts on two nodes' -Tag Long {
    It 'roll back after a failed gate and then complete, with no failed request' {
        (Invoke-Trial 'gate,good' -Nodes 2).Failed | Should -Be 0, 0
    }
}

Describe 'Rollouts on twelve nodes' -Tag Long {
    It 'keep releases that crash, fail or are slow on the canary' {
        (Invoke-Trial bad -Nodes 12).Case | Should -Be 'bad release: crash', 'bad release: errors', 'bad release: slow'
    }

    It 'complete although the shell is killed at every step' {
        (Invoke-Trial operator -Nodes 12).Failed | Should -Be 0
    }
}
