# Three members with TLS and authentication, as in the demo's topology 'tls', from their import to their export. The exported
# cluster then coordinates the fleet. At last, one host has a member for local clients. The steps build on each other.

Describe 'etcd under systemd' -Tag DataSafety {
    BeforeAll {
        . (Join-Path $PSScriptRoot 'Etcd/Upgrade.ps1')
        Import-Module (Get-RepositoryFile 'scripts/demo/VersionManager.Demo.psm1')
        $demo = New-Demo -Application etcd -Isolation namespace -TimeoutSeconds 120 -Artifacts (Get-RepositoryFile out) `
            -Testbed "etcd-$PID"
        $demo.Driver.Topology = 'tls'
        Start-CutoverFleet -Demo $demo -With @{ Systemd = $true }
        $machines, $nodes = $demo.Hosts, $demo.Hosts.Name
        $processes = [Collections.Generic.List[Diagnostics.Process]]::new()

        function Send-Member([string] $Command, [int[]] $Index = 0) {
            Invoke-EtcdClient -Demo $demo -Node $machines[$Index] -ArgumentList (-split $Command)
        }
    }

    AfterAll {
        foreach ($process in $processes) { $process.Kill($true) }
        Close-Demo -Demo $demo
    }

    Context 'three members' {
        BeforeAll {
            . (Join-Path $PSScriptRoot 'Rehearsals.ps1')
            $null = Start-HostService -Demo $demo -Megabytes 1
            'user add root:correct-horse', 'user grant-role root root', 'auth enable' | ForEach-Object { Send-Member $_ }
            $listFiles = 'stat -c %i /var/lib/etcd/default/member/snap/db /var/lib/etcd/default/member/wal/*.wal'
            $files, $members = (Invoke-Host $machines $listFiles), (Send-Member 'member list')
            $on = @{ Application = 'etcd'; Node = $nodes; ErrorAction = 'Stop'; WarningAction = 'Ignore' }

            function Import-Member([int[]] $Index, [version] $Version = '1.0', [hashtable] $From = @{ Unit = 'etcd' }) {
                $release = @{ Version = $Version; Path = "$($demo.Folder)/1.0"; SigningKey = $demo.SigningKey }
                $null = Import-AppVersion etcd -Recipe etcd -Node $nodes[$Index] @release @From @quiet
            }

            function Switch-Cluster([version] $Version, [hashtable] $With = @{}) {
                $null = Switch-AppVersion etcd $Version -Node $nodes[0] -MaxPause 0:02:00 -Confirm:$false -ErrorAction Stop @With
            }

            # Its output is in the file $TestDrive/NAME, where NAME is the command's first word.
            function Start-Client([string[]] $Command, [int] $Index) {
                $arguments = @(Get-EtcdTlsFlag -Demo $demo) + "--endpoints=$($machines[$Index].Address):2379" + $Command
                $client = Start-Process /usr/bin/etcdctl $arguments -RedirectStandardOutput "$TestDrive/$($Command[0])" -PassThru
                $processes.Add($client)
                $client
            }

            # Runs an action under clients. No connection may be refused, but etcd drops proposals while its leader changes.
            function Invoke-Handover([string] $Stage, [scriptblock] $Action) {
                # The workload's library does not tell a refused connection from a dropped proposal.
                $probes = foreach ($address in $machines.ForEach('Address')) {
                    Start-Process bash "-c `"while sleep 0.25; do : </dev/tcp/$address/2379; done`"" -PassThru `
                        -RedirectStandardError "$TestDrive/$address.errors" -Environment @{ LC_ALL = 'C' }
                }
                try {
                    Set-WorkloadStage -Demo $demo -Name $Stage -Switches 1 -Faults
                    $null = & $Action
                    $probes.HasExited | Should -Be $false, $false, $false
                }
                finally { $probes | Stop-Process }
                Wait-Workload -Demo $demo -Requests 3
                Suspend-Workload -Demo $demo
                Select-String refused "$TestDrive/*.errors" | Should -BeNullOrEmpty
            }

            # The clients rest from here until the next stage, because their TLS handshakes take much of a small machine.
            function Assert-Served([version] $Version, [string] $After) {
                Set-WorkloadStage -Demo $demo -Name "after $After"
                Wait-Workload -Demo $demo
                Suspend-Workload -Demo $demo
                Assert-EtcdTlsHost -Demo $demo -Version $Version
                Assert-EtcdData -Demo $demo
            }
        }

        It 'are not imported while one is down or has other programs' {
            $null = Invoke-Host $machines[2] 'systemctl stop etcd'
            { Import-Member 0 } | Should -Throw "*$($machines[2].Address):2380 is not healthy*"

            $programs, $override = (Get-DemoProgram -Demo $demo -Version 1.0), '/etc/systemd/system/etcd.service.d/z.conf'
            $null = Invoke-Host $machines[2] "mkdir /var/lib/bin; cp $programs/etcd $programs/etcdctl /var/lib/bin
                printf '%s\n' [Service] ExecStart= ExecStart=/var/lib/bin/etcd >$override
                systemctl daemon-reload; systemctl start etcd"
            { Import-Member (0..2) } | Should -Throw '*needs one release*/var/lib/bin*'
            $null = Invoke-Host $machines[2] "rm $override; systemctl daemon-reload; systemctl restart etcd"
        }

        It 'keep serving when the import fails on the second node' {
            # A shadow gets little CPU time while the active version is busy, so the clients are slow.
            Start-Workload -Demo $demo -Endpoint (Get-CutoverEndpoint $demo) -IdleMilliseconds 1000
            Wait-Workload -Demo $demo
            $null = Set-AppSetting etcd ETCD_ELECTION_TIMEOUT 1 -Node $nodes[1]

            Invoke-Handover 'failed import' { { Import-Member (0..2) } | Should -Throw '*n2*previous process serves*' }

            Invoke-Host $machines 'systemctl show -P SubState etcd' | Should -Be exited, running, running
            Invoke-Host $machines[1] 'ls /var/lib/etcd/default' | Should -Be member
            (Get-AppSetting etcd -Node $nodes[1]).Name | Should -Not -Contain ETCD_NAME
            Remove-AppSetting etcd ETCD_ELECTION_TIMEOUT -Node $nodes[1] -Confirm:$false
        }

        It 'are not imported as different versions' {
            { Import-Member 1 -Version 1.1 } | Should -Throw '*same version*'
        }

        It 'have one restarted with a new setting among services of hosts' {
            $null = Set-AppSetting etcd ETCD_METRICS extensive -Node $nodes[0] 3>$null

            Invoke-Handover 'mixed restart' { Restart-AppVersion etcd -Node $nodes[0] -ObserveSec 0 @quiet }

            $tls = (Get-EtcdTlsFlag -Demo $demo) -split '='
            (curl --silent --noproxy '*' @tls "https://$($machines[0].Address):2379/metrics") -like 'grpc_server_handling_sec*' |
                Should -Not -BeNullOrEmpty
        }

        It 'have that one exported to its own unit, with a warning of the lost setting' {
            Invoke-Handover 'export to the origin' {
                Export-AppVersion etcd -Node $nodes[0] -Force -ErrorAction Stop 3>&1 6>$null | Out-String |
                    Should -BeLike '*ETCD_METRICS*'
            }

            Invoke-Host $machines[0] 'systemctl is-active etcd; ls /var/lib/etcd/default' | Should -Be active, member
        }

        It 'are imported by two commands without a login, as one release' {
            Invoke-Handover import {
                Import-Member 0
                Import-Member 1, 2 -From @{ Port = 2379 }
            }

            Assert-Served 1.0 -After import
            Invoke-Host $machines 'sha256sum </var/lib/vmproxy/releases/etcd/1.0/release.json' | Select-Object -Unique |
                Should -Be "$((Get-FileHash "$($demo.Folder)/1.0/release.json").Hash)  -"
        }

        It 'have the same files and members as before, and their units start no second server' {
            Invoke-Host $machines $listFiles | Should -Be $files
            Send-Member 'member list' | Should -Be $members
            Invoke-Host $machines 'systemctl start etcd; pgrep -cx etcd' | Should -Be 1, 1, 1
        }

        It 'are neither restarted nor exported while one is down' {
            $null = Invoke-Host $machines[2] 'systemctl stop vmproxy-guests'
            try {
                { Restart-AppVersion etcd -Node $nodes[0] @quiet } | Should -Throw '*lose its quorum*'
                { Export-AppVersion etcd -Node $nodes[0] @quiet } | Should -Throw '*lose its quorum*'
            }
            finally { $null = Invoke-Host $machines[2] 'systemctl start vmproxy' }
            $null = Invoke-Host $machines[2] "cd /etc/etcd/tls; timeout 120 sh -c 'until etcdctl --cacert ca.crt --cert root.crt \
                --key root.key --endpoints $($machines[2].Address):2379 get sample/leased; do sleep 1; done'"
            Invoke-Handover 'reconnection' { }
        }

        It "are rehearsed with root's password, on a writable cluster of its own" {
            $script:release = New-ReleaseAfterImport -Demo $demo
            $password = [Net.NetworkCredential]::new('', 'correct-horse').SecurePassword
            Set-AppSetting @on -Name ETCD_ROOT_PASSWORD -Secret $password
            $countKeys = 'get sample/ --prefix --keys-only --limit=1 --write-out=fields'
            $count = (Send-Member $countKeys) -like '"Count"*'
            $etcdctl = 'cd /etc/etcd/tls; etcdctl --endpoints $VM_ADDRESS:2379 --command-timeout 60s ' +
                '--cacert ca.crt --cert root.crt --key root.key'
            Set-WorkloadStage -Demo $demo -Name rehearsal

            $results = Test-AppRelease $release.Path -Node $nodes -Rehearse -ErrorAction Stop -Check {
                $shadow = @{ Application = 'etcd'; Version = $_.Version; Node = $_.Node }
                Invoke-VmGuest @shadow -Command sh, -c, "$etcdctl put shadow/`$VM_ADDRESS written" | Should -Be OK, OK, OK
                $read = Invoke-VmGuest @shadow -Command sh, -c, "$etcdctl get --prefix shadow/; $etcdctl $countKeys"
                $read -eq 'written' | Should -HaveCount 9
                $read -like '"Count"*' | Should -Be ($count * 3)
            }

            Wait-Workload -Demo $demo
            Suspend-Workload -Demo $demo
            $results.Passed | Should -Be $true, $true, $true -Because "$($results.Reason)"
            foreach ($result in $results) {
                $result.EstimatedPause | Should -BeGreaterThan ([timespan]::Zero)
                $result.EstimatedPause | Should -BeLessThan $result.Duration
                $result.DiskBytes | Should -BeGreaterThan 500KB
            }
            $machines | ForEach-Object { Get-ShadowLeftover $_ } | Should -BeNullOrEmpty
            Send-Member 'get --prefix shadow/' | Should -BeNullOrEmpty
            Send-Member 'member list' | Should -Be $members
        }

        It 'are not switched without a login' {
            Remove-AppSetting @on -Name ETCD_ROOT_PASSWORD -Confirm:$false
            Publish-StandbyRelease -Demo $demo -Release $release

            { Switch-Cluster 2.0 } | Should -Throw '*Set the secret ETCD_ROOT_PASSWORD*'
            Set-AppSetting @on -Name ETCD_ROOT_CERT_FILE -Value /etc/etcd/tls/root.crt
            { Switch-Cluster 2.0 } | Should -Throw '*Cannot use the key*'
        }

        It "are switched under clients with root's certificate, and compared on every member" {
            Set-AppSetting @on -Name ETCD_ROOT_KEY_FILE -Value /etc/etcd/tls/root.key
            $script:clients = (Start-Client watch, watched, --rev=1 -Index 1), (Start-Client lock, held, --ttl=120 -Index 2)
            $script:holder = Wait-Until { Get-Content "$TestDrive/lock" } -Is { $_ } -Because 'it is locked' -TimeoutSeconds 120
            Send-Member 'put watched value-0'
            Set-WorkloadStage -Demo $demo -Name forward -Switches 1

            $result = Switch-AppVersion @on -Version 2.0 -MaxPause 0:02:00 -Force

            Assert-Served 2.0 -After forward
            (Get-LastPause -Demo $demo -Version 2.0).To | Should -Be '2.0'
            $result.Verification.Member | Sort-Object -Unique | Should -Be $machines.ForEach('Address')
            $result.Verification.NotCompared -like '*member*' | Should -BeNullOrEmpty
        }

        It 'are rolled back under clients, with their names and addresses' {
            Send-Member 'put watched value-2'
            Set-WorkloadStage -Demo $demo -Name back -Switches 1

            Switch-Cluster 1.0

            Assert-Served 1.0 -After back
            (Get-LastPause -Demo $demo -Version 1.0).To | Should -Be '1.0'
            (Send-Member 'member list') -replace '^\w+' | Sort-Object | Should -Be ($members -replace '^\w+' | Sort-Object)
        }

        It 'have resumed a watch and kept a lock in both directions' {
            Send-Member 'put watched value-1'

            Wait-Until { (Get-Content "$TestDrive/watch") -contains 'value-1' } -Because 'the watch resumes' -TimeoutSeconds 120

            (Get-Content "$TestDrive/watch") -like 'value*' | Should -Be value-0, value-2, value-1
            Send-Member 'get held/ --prefix --keys-only' | Should -Contain $holder
            $clients.HasExited | Should -Be $false, $false
            $clients | Stop-Process
        }

        It 'give the data to a member that was excluded from a switch' {
            Set-WorkloadStage -Demo $demo -Name exclusion -Switches 1
            Wait-Workload -Demo $demo -Requests 2
            # No client may reach an excluded member.
            Suspend-Workload -Demo $demo -Disconnect

            Switch-Cluster 2.0 @{ Exclude = $machines[2].Address }
            Send-Member 'put missed write'
            Switch-Cluster 2.0 @{ Include = $machines[2].Address }

            Send-Member 'get missed' -Index 2 | Should -Be missed, write
            Assert-Served 2.0 -After exclusion
        }

        It 'are not switched once one is exported' {
            $script:restored = Send-Member 'member list'

            Invoke-Handover 'first export' { Export-AppVersion etcd -Node $nodes[2] @quiet }

            { Switch-Cluster 1.0 } | Should -Throw "*service of the host on $($machines[2].Address)*"
        }

        It 'are exported to new units that still require certificates, the leader first' {
            $first = (Send-Member 'endpoint status').Split(', ')[1]
            Send-Member "move-leader $first" -Index (0..2)

            Invoke-Handover export { Export-AppVersion etcd -Node $nodes[0, 1] @quiet }

            # A leader cannot pass on its role while it is held.
            $failures = "grep -ciE 'leadership transfer failed|failed to transfer' /var/lib/vmproxy/guests/etcd/2.0/log || :"
            Invoke-Host $machines[0] $failures | Should -Be 0
            Assert-Served 2.0 -After export
            Invoke-Host $machines 'echo $(systemctl is-active etcd-2.0 etcd) $(systemctl is-enabled etcd-2.0 etcd)' |
                Should -Be (@('active inactive enabled disabled') * 3)
            Send-Member 'member list' | Should -Be $restored
        }

        It 'have kept every acknowledged write' {
            $report = Complete-Workload -Demo $demo

            Write-Done -Demo $demo ($report.Stages | Format-Table Stage, Writes, Errors, SlowestMs | Out-String)
            Assert-History -Report $report
            ($report.Stages | Where-Object Stage -EQ rehearsal).Errors | Should -Be 0
            foreach ($stage in 'rehearsal', 'after export') {
                ($report.Stages | Where-Object Stage -EQ $stage).Writes | Should -BeGreaterThan 0
            }
        }
    }

    . (Join-Path $PSScriptRoot 'Etcd/Coordinator.ps1')
    . (Join-Path $PSScriptRoot 'Etcd/LocalMember.ps1')
}
