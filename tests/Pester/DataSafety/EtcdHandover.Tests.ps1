# Imports, restarts and exports of Debian's etcd, also those that fail, are refused or leave a mixed cluster.
# The tests of a block build on each other.

BeforeAll { . "$PSScriptRoot/EtcdHosts.ps1" }

Describe 'Three members' -Tag DataSafety {
    BeforeAll {
        Start-EtcdHost 3
        Start-HostCluster
        $lease = New-LeasedKey
        $version = (etcd --version)[0].Split()[-1]
        $inodes = 'stat -c %i /var/lib/etcd/default/member/snap/db /var/lib/etcd/default/member/wal/*.wal'
        $original = (Invoke-Host (0..2) $inodes) + (Invoke-Etcdctl 0 'member list')
    }

    AfterAll { Stop-EtcdHost }

    It 'are not imported while one is down, is a learner or has other programs' {
        $null = Invoke-Host 2 'systemctl stop etcd'
        { Import-Etcd 0 } | Should -Throw "*$($Machines[2].Address):2380 is not healthy*"
        $null = Invoke-Host 2 'mkdir /var/lib/bin && cp /usr/bin/etcd /usr/bin/etcdctl /var/lib/bin'
        Set-HostFile 2 /etc/systemd/system/etcd.service.d/bin.conf '[Service]', 'ExecStart=', 'ExecStart=/var/lib/bin/etcd'
        $null = Invoke-Host 2 'systemctl daemon-reload && systemctl start etcd'
        { Import-Etcd (0..2) } | Should -Throw '*needs one release*/var/lib/bin*'
        $null = Invoke-Host 2 'rm -r /etc/systemd/system/etcd.service.d && systemctl daemon-reload && systemctl restart etcd'

        $add = 'timeout 60 sh -c "until etcdctl member add new --learner --peer-urls http://127.0.0.9:2380; do sleep 1; done"'
        $id = ((Invoke-Host 0 $add) -match '^Member ')[0] -replace '^Member +(\w+).*', '$1'
        { Import-Etcd 0 } | Should -Throw '*has a learner*'
        $null = Invoke-Etcdctl 0 "member remove $id"
    }

    It 'keep serving when the import fails on the second node' {
        $null = Set-AppSetting kv ETCD_ELECTION_TIMEOUT 1 -Node $Nodes[1]

        Invoke-UnderLoad { { Import-Etcd (0..2) } | Should -Throw '*n2*previous process serves*' }

        Invoke-Host (0..2) 'systemctl is-active etcd || :' | Should -Be inactive, active, active
        Invoke-Host 1 'ls /var/lib/etcd/default' | Should -Be member
        (Get-AppSetting kv -Node $Nodes[1]).Name | Should -Not -Contain ETCD_NAME
        Remove-AppSetting kv ETCD_ELECTION_TIMEOUT -Node $Nodes[1] -Confirm:$false
    }

    It 'are not imported as different versions' {
        { Import-Etcd 1 @{ Unit = 'etcd'; Version = '1.0' } } | Should -Throw '*same version*'
    }

    It 'are restarted among services of hosts, and the others are imported later' {
        Invoke-UnderLoad {
            Restart-AppVersion kv -Node $Nodes[0] -ObserveSec 0 @Quiet
            Import-Etcd 1, 2 @{ Port = 2379 }
        }

        Invoke-Host (0..2) "cat /var/lib/vmproxy/releases/kv/$version/release.json | sha256sum" | Select-Object -Unique |
            Should -Be "$((Get-FileHash "$TestDrive/kv/release.json").Hash)  -"
        Assert-Cluster $lease
    }

    It 'have the same files and members as before, and their units do not start' {
        (Invoke-Host (0..2) $inodes) + (Invoke-Etcdctl 0 'member list') | Should -Be $original
        Invoke-Host (0..2) 'systemctl start etcd; systemctl is-active etcd || :' | Should -Be inactive, inactive, inactive
    }

    It 'are restarted with a new setting' {
        $null = Set-AppSetting kv ETCD_METRICS extensive -Node $Nodes 3>$null

        Invoke-UnderLoad { Restart-AppVersion kv -Node $Nodes -ObserveSec 0 @Quiet }

        Invoke-Host (0..2) 'curl -s 127.0.0.1:2379/metrics | grep -m 1 -o ^grpc_server_handling_seconds' | Should -HaveCount 3
    }

    It 'are neither restarted nor exported while one is down' {
        $null = Invoke-Host 2 'systemctl stop vmproxy-guests'
        try {
            { Restart-AppVersion kv -Node $Nodes[0] @Quiet } | Should -Throw '*lose its quorum*'
            { Export-AppVersion kv -Node $Nodes[0] @Quiet } | Should -Throw '*lose its quorum*'
        }
        finally { $null = Invoke-Host 2 'systemctl start vmproxy' }
        $null = Invoke-Host 2 'timeout 120 sh -c "until etcdctl get leased; do sleep 1; done"'
    }

    It 'are switched forward and back' {
        Publish-Next (0..2)

        foreach ($target in '9.0', $version) {
            Invoke-UnderLoad { Switch-Etcd $target }
            Assert-Cluster $lease
        }
    }

    It 'are not switched once one is exported' {
        Invoke-UnderLoad {
            Export-AppVersion kv -Node $Nodes[2] -Force -ErrorAction Stop 3>&1 | Out-String | Should -BeLike '*ETCD_METRICS*'
        }

        { Switch-Etcd 9.0 } | Should -Throw "*service of the host on $($Machines[2].Address)*"
    }

    It 'go back to their own units, which outlast VersionManager' {
        $null = Stop-AppVersion kv 9.0 -Node $Nodes[0, 1] @Quiet

        $first = (Invoke-Etcdctl 0 'endpoint status').Split(', ')[1]
        $null = Invoke-Etcdctl 0 "--endpoints $($Machines.ForEach({ "$($_.Address):2379" }) -join ',') move-leader $first"

        Invoke-UnderLoad { Export-AppVersion kv -Node $Nodes[0, 1] @Quiet }

        # The leader went first. It cannot pass on its role while it is held.
        Invoke-Host 0 "grep -ci 'leadership transfer failed' /var/lib/vmproxy/guests/kv/$version/log || :" | Should -Be 0
        $null = Uninstall-VmNode -Node $Nodes -Confirm:$false -ErrorAction Stop 3>$null 6>$null
        Invoke-Host (0..2) 'systemctl restart etcd && ls /var/lib/etcd/default' | Should -Be member, member, member
        Assert-Cluster $lease
    }
}

Describe 'A single member' -Tag DataSafety {
    BeforeAll {
        Start-EtcdHost 1

        function Restart-Member([string[]] $Line) {
            Set-HostFile 0 /etc/default/etcd (@('') + $Line)
            $null = Invoke-Host 0 'systemctl reset-failed; systemctl restart etcd'
        }
    }

    AfterAll { Stop-EtcdHost }

    It 'is refused with <Line>' -ForEach @(
        @{ Line = 'ETCD_WAL_DIR=/var/lib/etcd/wal'; Reason = 'separate WAL folder' }
        @{ Line = 'ETCD_LISTEN_PEER_URLS=http://192.0.2.7:2380'; Reason = 'would also be reachable' }
    ) {
        $null = Invoke-Host 0 'ip address replace 192.0.2.7/32 dev lo'
        Restart-Member $Line, "ETCD_DATA_DIR=/var/lib/etcd/$(New-Guid)"
        { Import-Etcd 0 } | Should -Throw "*$Reason*"
    }

    It "with Debian's addresses and authentication stays local and keeps its options, from an import to an export" {
        Restart-Member 'ETCD_QUOTA_BACKEND_BYTES=100000000', 'DAEMON_ARGS=--max-txn-ops 2'
        $null = 'put key kept', 'user add root:correct-horse', 'auth enable' | ForEach-Object { Invoke-Etcdctl 0 $_ }
        $secret = [Net.NetworkCredential]::new('', 'correct-horse').SecurePassword
        $steps = { Import-Etcd 0 }, { Restart-AppVersion kv -Node $Nodes -ObserveSec 0 @Quiet }, {
            Set-AppSetting kv ETCD_ROOT_PASSWORD -Secret $secret -Node $Nodes 3>$null
            Set-AppSetting kv ETCD_AUTH_TOKEN simple -Node $Nodes 3>$null
            Publish-Next 0
            Switch-Etcd 9.0
        }, { Export-AppVersion kv -Node $Nodes @Quiet }

        foreach ($step in $steps) {
            $null = & $step
            Invoke-Etcdctl 0 '--user root:correct-horse get key' | Should -Be key, kept
            "$(Invoke-Etcdctl 0 'get key 2>&1 || :')" | Should -BeLike '*user name is empty*'
            foreach ($port in 2379, 2380) {
                curl -s --noproxy '*' -m 30 "$($Machines[0].Address):$port/version"
                $LASTEXITCODE | Should -Be 7
            }
        }
        Assert-Option 0 '--user root:correct-horse'
        Invoke-Host 0 'grep -c correct-horse /etc/default/kv-9.0 || :' | Should -Be 0
    }
}

Describe 'A member with a configuration file and no unit' -Tag DataSafety {
    BeforeAll {
        Start-EtcdHost 1 -NoSystemd
        Set-HostFile 0 /etc/etcd.yml @(
            "name: 'from-file' # a comment", 'data-dir: /var/lib/own', 'wal-dir:', 'quota-backend-bytes: 123456789'
            'listen-client-urls: http://0.0.0.0:3379', 'advertise-client-urls: http://localhost:3379', 'log-outputs:', '- stderr'
            'grpc-keepalive-timeout: 9000000000', 'peer-transport-security:', '  cert-file:', '  auto-tls: false'
            'force-new-cluster: false', 'experimental-initial-corrupt-check: true', 'cipher-suites: ['
            '  TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,', '  TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384', ']'
        )
        $null = Invoke-Host 0 'install -d -o etcd -m 700 /var/lib/own && ETCD_MAX_TXN_OPS=1 setsid -f setpriv --reuid etcd \
            --regid etcd --init-groups etcd --config-file /etc/etcd.yml >/tmp/etcd.log 2>&1 </dev/null'
        $null = Invoke-Etcdctl 0 '--endpoints :3379 put key kept'

        function Assert-Member {
            Invoke-Etcdctl 0 '--endpoints :3379 get key' | Should -Be key, kept
            Invoke-Etcdctl 0 '--endpoints :3379 member list' | Should -BeLike '*from-file*'
            Invoke-Host 0 'curl -s 127.0.0.1:3379/metrics' | Should -Contain 'etcd_server_quota_backend_bytes 1.23456789e+08'
        }
    }

    AfterAll { Stop-EtcdHost }

    It 'is imported with the settings of the file alone, and exported' {
        $null = Import-Etcd 0 @{ Port = 3379 }
        Assert-Member
        (Get-AppSetting kv -Node $Nodes).Name | Should -Not -Contain ETCD_MAX_TXN_OPS

        $null = Export-AppVersion kv -Node $Nodes @Quiet
        Assert-Member
        Invoke-Host 0 'curl -s 127.0.0.1:3379/debug/vars | grep -c /etc/etcd.yml' | Should -Be 1
    }

    It 'is imported again, upgraded and exported' {
        $null = Import-Etcd 0 @{ Port = 3379 }
        Publish-Next 0 tcp/3379, tcp/2380
        Switch-Etcd 9.0
        $null = Export-AppVersion kv -Node $Nodes @Quiet
        Assert-Member
        $variables = Invoke-Host 0 'tr "\0" "\n" </proc/$(ss -Hltnp sport = :3379 | grep -oP "pid=\K\d+")/environ'
        $variables | Should -Contain 'ETCD_EXPERIMENTAL_INITIAL_CORRUPT_CHECK=true'
        $variables -like 'ETCD_CIPHER_SUITES=TLS_*256,TLS_*384' | Should -HaveCount 1
    }
}
