# The cutover demos, and the fault scenario and benchmarks that share their code.

BeforeAll {
    Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')

    # Runs a script in a process of its own, checks its exit status, and returns its standard output.
    function Invoke-Script {
        param([string] $Name, [string[]] $Arguments, [int] $Status = 0)
        $log = Join-Path $TestDrive 'errors.log'
        $output = & (Join-Path $PSHOME pwsh) -NoProfile -NonInteractive -File (Get-RepositoryFile $Name) @Arguments 2>$log
        $LASTEXITCODE | Should -Be $Status -Because (@(Get-Content $log) + $output -join "`n")
        $output
    }

    function Assert-CutoverDemo {
        param([string] $Application)
        $summary = Invoke-Script 'scripts/Start-Demo.ps1' '-Application', $Application, '-Pause', 100, '-Json' | ConvertFrom-Json
        $summary.Violations | Should -BeNullOrEmpty
        $summary.Switches.To | Should -Be '2.0', '1.0', '2.0'
        $servers = ($summary.Stages | Where-Object Stage -Match '^(before|after (forward|back))').Servers
        $servers | Should -HaveCount 4
        foreach ($stage in 1..3) { $servers[$stage] | Should -Not -Be $servers[$stage - 1] }
        $summary
    }
}

Describe 'The PostgreSQL demo' -Tag Long {
    It 'takes the server forward, back and forward again with one command each, and reboots without a violation' {
        $summary = Assert-CutoverDemo postgresql
        $summary.Handovers.Handover | Should -Be 'import', 'export'
        $upgraded = ($summary.Stages | Where-Object Stage -EQ 'after forward again').Servers
        ($summary.Stages | Where-Object Stage -EQ 'after reboot').Servers | Should -Be $upgraded
    }
}

Describe 'A cutover demo' -Tag Long {
    It 'takes the topology <_> through an import, three switches and a failover' -ForEach 'standbys', 'patroni' {
        $arguments = '-Application', 'postgresql', '-Topology', $_, '-Json'
        $summary = Invoke-Script 'scripts/Start-Demo.ps1' $arguments | ConvertFrom-Json
        $summary.Violations | Should -BeNullOrEmpty
        $summary.Handovers.Handover | Should -Be 'import'
        $summary.Switches.To | Should -Be '2.0', '1.0', '2.0'
        ($summary.Stages | Where-Object Stage -EQ 'after failover').Servers | Should -Match '\((n2|shop-2\.0-\w+)\)$'
    }

    It 'takes <_> forward, back and forward again without a violation' -ForEach 'redis', 'etcd' {
        $null = Assert-CutoverDemo $_
    }

    It 'fails with lost writes if the releases have no strategy' {
        $summary = Invoke-Script 'scripts/Start-Demo.ps1' '-Application', 'redis', '-WithoutCutover', '-Json' -Status 1 |
            ConvertFrom-Json
        $summary.Violations.Kind | Should -Contain 'lost write'
        $summary.Violations.Kind | Should -Contain 'two versions serving'
    }
}

Describe 'Cutovers under faults' -Tag Long {
    It 'survive the loss of the coordinator in verify, prepare and commit' {
        $arguments = '-Application', 'redis', '-Fault', 'coordinator-killed', '-Seed', 5, '-Count', 3
        Invoke-Script 'tests/Start-FaultSuite.ps1' $arguments | Should -Contain '3 of 3 runs passed.'
    }
}

Describe 'The pause benchmark' -Tag Long {
    It 'reports pauses and held connections' {
        $arguments = '-Part', 'overhead,connections', '-Rounds', 1, '-Results', $TestDrive
        $null = Invoke-Script 'bench/Start-PauseBenchmark.ps1' $arguments
        $samples = Get-Content (Join-Path $TestDrive 'pauses.json') | ConvertFrom-Json
        $samples.Case | Should -Be 'no-op hooks, 3 nodes, forward', 'no-op hooks, 3 nodes, back', '10000'
        $samples[0].Figures.pause | Should -BeGreaterThan 0
    }
}

Describe 'The upgrade benchmark' -Tag Long {
    It 'reports the command and both peers' {
        $null = Invoke-Script 'bench/Start-UpgradeBenchmark.ps1' '-Scale', 1, '-Rounds', 1, '-Results', $TestDrive
        $samples = Get-Content (Join-Path $TestDrive 'upgrade.json') | ConvertFrom-Json
        $samples.Figures.'longest wait (ms)' -gt 0 | Should -HaveCount 3
        $samples.Table | Should -Match '^1: \d+ MB$'
    }
}

Describe 'The handover benchmark' -Tag Long {
    It 'reports pauses without a failed connection, and throughput' {
        $null = Invoke-Script 'bench/Start-HandoverBenchmark.ps1' '-Rounds', 1, '-ThroughputRounds', 1, '-Results', $TestDrive
        $samples = Get-Content (Join-Path $TestDrive 'handovers.json') | ConvertFrom-Json
        $handovers = ($samples | Where-Object Case -Match ', (import|restart|export)$').Figures
        $handovers.refused + $handovers.'other errors' | Should -Be (@(0) * 12)
        $loads = ($samples | Where-Object Case -Match 'client$').Figures
        $loads.imported + $loads.'imported CPU (us)' -gt 0 | Should -HaveCount 20
    }
}
