# The demo's topology 'tls' with authentication, from its import to its export. The tests build on each other, and the last one
# checks the clients' history of all of them.

Describe 'Three etcd members with TLS and authentication' -Tag DataSafety {
    BeforeAll {
        . (Join-Path $PSScriptRoot '../Recipes/EtcdFleet.ps1')
        . (Join-Path $PSScriptRoot '../Recipes/Rehearsals.ps1')
        $demo = New-EtcdDemo -Nodes 3
        $demo.Driver.Topology = 'tls'
        Start-CutoverFleet -Demo $demo -With @{ Systemd = $true }
        $null = Start-HostService -Demo $demo -Megabytes 1
        $on = @{ Application = 'etcd'; Node = $demo.VmNodes; ErrorAction = 'Stop'; WarningAction = 'Ignore' }

        function Send-Member([string] $Command, [int] $Index = 0) {
            Invoke-EtcdClient -Demo $demo -Node $demo.Hosts[$Index] -ArgumentList (-split $Command)
        }

        # The clients rest from here until the next stage, because their TLS handshakes take much of a small machine.
        function Assert-Served([version] $Version, [string] $After) {
            Set-WorkloadStage -Demo $demo -Name "after $After"
            Wait-Workload -Demo $demo
            Suspend-Workload -Demo $demo
            Assert-EtcdTlsHost -Demo $demo -Version $Version
            Assert-EtcdData -Demo $demo
        }

        'user add root:correct-horse', 'user grant-role root root', 'auth enable' | ForEach-Object { Send-Member $_ }
        # A shadow gets little CPU time while the active version is busy, so the clients are slow.
        Start-Workload -Demo $demo -Endpoint (Get-CutoverEndpoint $demo) -IntervalMilliseconds 250
    }

    AfterAll { Close-Demo -Demo $demo }

    It 'are imported in place, without a login' {
        $inodes = Get-EtcdTlsInode -Demo $demo
        $with = @{ Version = '1.0'; Recipe = 'etcd'; Unit = 'etcd'; Path = "$($demo.Folder)/1.0"; SigningKey = $demo.SigningKey }

        Invoke-EtcdTlsHandover -Demo $demo { Import-AppVersion @on @with -Force }

        Assert-Served 1.0 -After import
        Get-EtcdTlsInode -Demo $demo | Should -Be $inodes
    }

    It "are rehearsed with root's password, on a writable cluster of its own" {
        $script:release = New-ReleaseAfterImport -Demo $demo
        Set-AppSetting @on -Name ETCD_ROOT_PASSWORD -Secret ([Net.NetworkCredential]::new('', 'correct-horse').SecurePassword)
        $countKeys = 'get sample/ --prefix --keys-only --limit=1 --write-out=fields'
        $members, $count = (Send-Member 'member list'), ((Send-Member $countKeys) -like '"Count"*')
        $etcdctl = 'cd /etc/etcd/tls; etcdctl --endpoints $VM_ADDRESS:2379 --command-timeout 60s ' +
            '--cacert ca.crt --cert root.crt --key root.key'
        Set-WorkloadStage -Demo $demo -Name rehearsal

        $results = $demo.VmNodes | Test-AppRelease $release.Path -Rehearse -ErrorAction Stop -Check {
            $shadow = @{ Application = 'etcd'; Version = $_.Version; Node = $_.Node }
            Invoke-VmGuest @shadow -Command sh, -c, "$etcdctl put shadow/`$VM_ADDRESS written" | Should -Be OK, OK, OK
            $read = Invoke-VmGuest @shadow -Command sh, -c, "$etcdctl get --prefix shadow/; $etcdctl $countKeys"
            $read -eq 'written' | Should -HaveCount 9
            $read -like '"Count"*' | Should -Be ($count * 3)
        }

        Wait-Workload -Demo $demo
        Suspend-Workload -Demo $demo
        Write-Done -Demo $demo ($results | Out-String -Width 130)
        $results.Passed | Should -Be $true, $true, $true
        foreach ($result in $results) {
            $result.EstimatedPause | Should -BeGreaterThan ([timespan]::Zero)
            $result.EstimatedPause | Should -BeLessThan $result.Duration
            $result.DiskBytes | Should -BeGreaterThan 500KB
        }
        $demo.Hosts | ForEach-Object { Get-ShadowLeftover $_ } | Should -BeNullOrEmpty
        Send-Member 'get --prefix shadow/' | Should -BeNullOrEmpty
        Send-Member 'member list' | Should -Be $members
    }

    It 'are not switched without a login' {
        Remove-AppSetting @on -Name ETCD_ROOT_PASSWORD -Confirm:$false
        Publish-StandbyRelease -Demo $demo -Release $release

        { Switch-Etcd 2.0 } | Should -Throw '*Set the secret ETCD_ROOT_PASSWORD*'
        Set-AppSetting @on -Name ETCD_ROOT_CERT_FILE -Value /etc/etcd/tls/root.crt
        { Switch-Etcd 2.0 } | Should -Throw '*Cannot use the key*'
    }

    It "are switched with root's certificate, and give the data to a member that was excluded" {
        Set-AppSetting @on -Name ETCD_ROOT_KEY_FILE -Value /etc/etcd/tls/root.key
        Set-WorkloadStage -Demo $demo -Name forward -Switches 1
        Wait-Workload -Demo $demo -Requests 2
        # No client may reach an excluded member.
        Suspend-Workload -Demo $demo -Disconnect

        Switch-Etcd 2.0 @{ Exclude = $demo.Hosts[2].Address }
        Send-Member 'put missed write'
        Switch-Etcd 2.0 @{ Include = $demo.Hosts[2].Address }

        Send-Member 'get missed' -Index 2 | Should -Be missed, write
        Assert-Served 2.0 -After forward
    }

    It 'are rolled back under load' {
        Set-WorkloadStage -Demo $demo -Name back -Switches 1

        Undo-AppUpgrade @on -Version 2.0 -MaxPause 0:02:00 -Force

        Assert-Served 1.0 -After back
        (Get-LastPause -Demo $demo -Version 1.0).To | Should -Be '1.0'
    }

    It 'are switched again under load' {
        Publish-StandbyRelease -Demo $demo -Release $release
        Set-WorkloadStage -Demo $demo -Name 'forward again' -Switches 1

        Switch-Etcd 2.0

        Assert-Served 2.0 -After 'forward again'
        (Get-LastPause -Demo $demo -Version 2.0).To | Should -Be '2.0'
    }

    It "survive the leader's power cut" {
        Set-WorkloadStage -Demo $demo -Name failover -Switches 1 -Faults

        Invoke-EtcdTlsFailover -Demo $demo

        Wait-Workload -Demo $demo
        Assert-Served 2.0 -After failover
    }

    It 'are exported to new units that still require certificates, and refuse no connection meanwhile' {
        $members = Send-Member 'member list'
        # The workload's library does not tell a refused connection from a dropped proposal.
        $probes = foreach ($address in $demo.Hosts.ForEach('Address')) {
            Start-Process bash "-c `"while sleep 0.2; do : </dev/tcp/$address/2379; done`"" -PassThru `
                -RedirectStandardError "$TestDrive/$address.errors" -Environment @{ LC_ALL = 'C' }
        }
        # etcd drops the proposals that arrive while the leader passes on its role.
        Set-WorkloadStage -Demo $demo -Name export -Switches 1 -Faults

        try {
            Export-AppVersion etcd -Node $demo.VmNodes -Force -ErrorAction Stop
            $probes.HasExited | Should -Be $false, $false, $false
        }
        finally { $probes | Stop-Process }

        Wait-Workload -Demo $demo -Requests 3
        Assert-Served 2.0 -After export
        Select-String refused "$TestDrive/*.errors" | Should -BeNullOrEmpty
        Invoke-VmTestbedCommand $demo.Hosts 'echo $(systemctl is-active etcd-2.0 etcd) $(systemctl is-enabled etcd-2.0 etcd)' |
            Should -Be (@('active inactive enabled disabled') * 3)
        Send-Member 'member list' | Should -Be $members
    }

    It 'have kept every acknowledged write' {
        $report = Complete-Workload -Demo $demo

        Write-Done -Demo $demo ($report.Stages | Format-Table Stage, Writes, Errors, SlowestMs | Out-String)
        Assert-History -Report $report
        ($report.Stages | Where-Object Stage -EQ rehearsal).Errors | Should -Be 0
        foreach ($stage in 'rehearsal', 'after failover', 'after export') {
            ($report.Stages | Where-Object Stage -EQ $stage).Writes | Should -BeGreaterThan 0
        }
    }
}
