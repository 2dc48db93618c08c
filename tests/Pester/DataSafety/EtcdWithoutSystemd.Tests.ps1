# One host without systemd: a member that a command starts, and then Test-VmCutover. The steps build on each other.

Describe 'etcd on a host without systemd' -Tag DataSafety {
    BeforeAll {
        . (Join-Path $PSScriptRoot 'Etcd/Upgrade.ps1')
        $machine = New-VmTestbed "etcd-plain-$PID" -Nodes 1 -Temporary
        $null = $machine | Connect-VmNode | Install-VmNode -DaemonPath (Get-BuiltFile 'vmproxy/vmproxy')
    }

    AfterAll {
        Disconnect-VmNode $machine.Name
        Remove-VmTestbed "etcd-plain-$PID"
    }

    Context 'with a configuration file' {
        BeforeAll {
            Set-Content "$($machine.Folder)/tmp/etcd.yml" @(
                "name: 'from-file' # a comment", 'data-dir: /var/lib/own', 'wal-dir:', 'quota-backend-bytes: 123456789'
                'listen-client-urls: http://0.0.0.0:3379', 'advertise-client-urls: http://localhost:3379', 'log-outputs:'
                '- stderr', 'grpc-keepalive-timeout: 9000000000', 'peer-transport-security:', '  cert-file:', '  auto-tls: false'
                'force-new-cluster: false', 'experimental-initial-corrupt-check: true', 'cipher-suites: ['
                '  TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,', '  TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384', ']'
            )
            $null = Invoke-Host $machine 'install -m 644 /tmp/etcd.yml /etc; install -d -o etcd -m 700 /var/lib/own
                ETCD_MAX_TXN_OPS=1 setsid -f setpriv --reuid etcd --regid etcd --init-groups etcd --config-file /etc/etcd.yml \
                    >/tmp/etcd.log 2>&1 </dev/null'
            $null = Invoke-Etcdctl $machine '--endpoints :3379 put key kept'
            $on = @{ Application = 'kv'; Node = $machine.Name }
            $import = $on + @{ Recipe = 'etcd'; Port = 3379; Path = "$TestDrive/kv" } + $quiet

            function Assert-Member {
                Invoke-Etcdctl $machine '--endpoints :3379 get key' | Should -Be key, kept
                Invoke-Etcdctl $machine '--endpoints :3379 member list' | Should -BeLike '*from-file*'
                curl --silent --noproxy '*' "$($machine.Address):3379/metrics" |
                    Should -Contain 'etcd_server_quota_backend_bytes 1.23456789e+08'
            }
        }

        It 'is imported with the settings of the file alone, and exported' {
            $null = Import-AppVersion @import
            Assert-Member
            (Get-AppSetting @on).Name | Should -Not -Contain ETCD_MAX_TXN_OPS

            $null = Export-AppVersion @on @quiet
            Assert-Member
            Invoke-Host $machine 'curl -s 127.0.0.1:3379/debug/vars | grep -c /etc/etcd.yml' | Should -Be 1
        }

        It 'is imported again, and the plan of its switch counts the connections that will be closed' {
            $null = Import-AppVersion @import
            Publish-EtcdUpgrade $machine $import.Path @{ Port = 'tcp/3379', 'tcp/2380' }
            $client = [Net.Sockets.TcpClient]::new($machine.Address, 3379)

            try { Get-SwitchPlan kv 9.0 $machine.Name | Should -Match 'will be closed:\s+1 from 10\.77\.\d+\.254' }
            finally { $client.Dispose() }
        }

        It 'is upgraded and exported with its options' {
            $null = Switch-AppVersion @on -Version 9.0 @quiet
            $null = Export-AppVersion @on @quiet

            Assert-Member
            $variables = Invoke-Host $machine 'pid=$(ss -Hltnp sport = :3379 | grep -oP "pid=\K\d+")
                tr "\0" "\n" </proc/$pid/environ'
            $variables | Should -Contain 'ETCD_EXPERIMENTAL_INITIAL_CORRUPT_CHECK=true'
            $variables -like 'ETCD_CIPHER_SUITES=TLS_*256,TLS_*384' | Should -HaveCount 1
        }
    }

    Context 'from releases' {
        It 'passes Test-VmCutover' {
            $releases = foreach ($version in '1.0', '2.0') {
                # Without TLS, etcd does not read the revocation list. The next step needs the option.
                $environment = @{
                    ETCD_BIN = Get-ProgramFolder etcd $version; ETCD_MEMBERS = $machine.Address
                    ETCD_CLIENT_CRL_FILE = 'revoked.crl'; ETCD_PEER_PORT = '2381'
                    ETCD_LISTEN_CLIENT_URLS = 'http://0.0.0.0:2379'
                }
                $folder = New-Item "$TestDrive/$version" -ItemType Directory
                (New-AppRelease $folder etcd $version -Recipe etcd -Port tcp/2379, tcp/2381 -Environment $environment).Path
            }
            # Requests run without the test's variables. These start no process, and a key is its number in base64.
            $send = 'param($address, $number) $key = [Convert]::ToBase64String([char[]]"$number"); Start-Sleep -Milliseconds 40
                $request = @{ Method = "Post"; NoProxy = $true; DisableKeepAlive = $true; TimeoutSec = 90 }
                Invoke-RestMethod "http://${address}:2379/v3beta/kv/CALL" @request -Body "{`"key`": `"$key`"}"'
            $test = @{
                Write  = [scriptblock]::Create($send.Replace('CALL', 'put'))
                Delete = [scriptblock]::Create($send.Replace('CALL', 'deleterange'))
                Read   = { param($at) etcdctl --endpoints "${at}:2379" --command-timeout 1m get --from-key 0 --keys-only }
            }

            Assert-CutoverHook $machine $releases $test `
                -Phase check, precopy, pause, deactivate, final, verify, activate, resume, cleanup
        }

        It 'is not exported with a file for TLS that only its release has' {
            { Export-AppVersion etcd -Node $machine.Name @quiet } | Should -Throw '*ETCD_CLIENT_CRL_FILE*file on the host*'
        }
    }
}
