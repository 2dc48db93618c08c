# Imports, restarts and exports of Debian's etcd, as a single member.
# The tests of a block build on each other.

BeforeAll { . "$PSScriptRoot/EtcdHosts.ps1" }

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
