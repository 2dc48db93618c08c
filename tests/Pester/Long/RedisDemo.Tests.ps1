# The demo repeats the Sentinel scenario's steps with Redis 7.4, and with a failover by hand.

Describe 'The Redis demo with replicas' -Tag Long {
    It 'imports, switches three times and fails over without losing a write or a job' {
        $summary = & "$PSScriptRoot/../../../scripts/Start-Demo.ps1" -Application redis -Topology replicas -Pause 80 -Json |
            ConvertFrom-Json

        $summary.Switches.To | Should -Be '2.0', '1.0', '2.0'
        $summary.Violations | Should -BeNullOrEmpty
        ($summary.Stages | Where-Object Stage -EQ 'after failover').Writes | Should -BeGreaterThan 0
    }
}
