# The handover scenario of './build.sh faults': that it works, and that its watcher can fail.

Describe 'The fault suite with -Handovers' {
    It 'covers every pair of kind, step and fault in its first 50 seeds' {
        $cases = & $suite { Get-HandoverOrder -Fault @($script:handoverFaults.Keys) }

        $cases[0..49].Pairs | Sort-Object -Unique | Should -Be ($cases.Pairs | Sort-Object -Unique)
    }

    It "gives PostgreSQL back to its unit after a power cut in an import's stop" {
        $seed = 1 + (& $suite { Get-HandoverOrder -Fault power-cut | ForEach-Object { $_.Pairs[0] } }).IndexOf('Import Stop')

        Invoke-Seed postgresql power-cut $seed @{ Handovers = $true } |
            Should -Match '(?s)import, power-cut in Stop \S+ reverted, passed.*True\s*$'
    }

    It 'fails if the unit is forced to start beside the guest' {
        & $suite {
            $script:handoverFaults['unit-forced'] = @{
                Needs  = '^observation'
                Inject = {
                    param([psobject] $Fleet, [psobject] $Run)
                    Invoke-VmTestbedCommand $Run.Node ('rm /etc/systemd/system/redis-server.service.d/*vmproxy*; ' +
                        'echo port 6390 >>/etc/redis/redis.conf; systemctl daemon-reload; ' +
                        'systemctl restart redis-server && systemctl stop redis-server')
                }
            }
        }

        Invoke-Seed redis unit-forced 1 @{ Handovers = $true } |
            Should -Match '(?s)two servers have the data folder: (?=[^\n]*in a guest)(?=[^\n]*on the host).*False\s*$'
    }
}
