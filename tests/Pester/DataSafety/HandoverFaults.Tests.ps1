# The handover scenario of './build.sh faults': that it works, and that its watcher can fail.

BeforeAll {
    Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
    $suite = Import-Module (Get-RepositoryFile 'tests/Faults/VersionManager.Faults.psm1') -PassThru

    # Returns what the suite prints, and last whether it passed.
    function Invoke-Seed([string] $Application, [string] $Fault, [int] $Seed) {
        $artifacts = (Resolve-Path "$PSScriptRoot/../../../out").Path
        Invoke-FaultSuite -Application $Application -Handovers -Fault $Fault -Seed $Seed -Count 1 -RunsPerFleet 1 `
            -Artifacts $artifacts -TimeoutFactor 2 6>&1 | ForEach-Object { "$_" }
    }
}

AfterAll { Remove-Module $suite }

Describe 'The fault suite with -Handovers' {
    It 'covers every pair of kind, step and fault in its first 50 seeds' -Tag DataSafety {
        $cases = & $suite { Get-HandoverOrder -Fault @($script:handoverFaults.Keys) }

        $cases[0..49].Pairs | Sort-Object -Unique | Should -Be ($cases.Pairs | Sort-Object -Unique)
    }

    It "gives PostgreSQL back to its unit after a power cut in an import's stop" -Tag DataSafety {
        $seed = 1 + (& $suite { Get-HandoverOrder -Fault power-cut | ForEach-Object { $_.Pairs[0] } }).IndexOf('Import Stop')

        Invoke-Seed postgresql power-cut $seed | Out-String |
            Should -Match '(?s)import, power-cut in Stop \S+ reverted, passed.*True\s*$'
    }

    It 'fails if the unit is forced to start beside the guest' -Tag Recipes {
        & $suite {
            $script:handoverFaults['unit-forced'] = @{
                Needs  = '^observation'
                Inject = {
                    param([psobject] $Fleet, [psobject] $Run)
                    Invoke-VmTestbedCommand $Run.Node ('rm /etc/systemd/system/redis-server.service.d/vmproxy.blocked; ' +
                        'echo port 6390 >>/etc/redis/redis.conf; systemctl start redis-server && systemctl stop redis-server')
                }
            }
        }

        Invoke-Seed redis unit-forced 1 | Out-String |
            Should -Match '(?s)two servers have the data folder: (?=[^\n]*in a guest)(?=[^\n]*on the host).*False\s*$'
    }
}
