# A part of Etcd.Tests.ps1: a single member with Debian's unit and addresses, on the first host.

Context 'as a single member for local clients' {
    BeforeAll {
        $machine = $machines[0]
        $on = @{ Application = 'kv'; Node = $machine.Name }
        $import = $on + @{ Recipe = 'etcd'; Unit = 'local'; Path = "$TestDrive/kv"; SigningKey = $demo.SigningKey } + $quiet
        # The cluster's import has blocked the unit etcd.
        $null = Invoke-Host $machine 'systemctl stop etcd-2.0
            grep -v ^Alias /lib/systemd/system/etcd.service >/etc/systemd/system/local.service; systemctl daemon-reload'

        # Starts it without data, with these lines in its options file.
        function Reset-Member([string[]] $Line) {
            Set-NodeFile $machine /etc/default/local ($Line + "ETCD_DATA_DIR=/var/lib/etcd/$(New-Guid)")
            $null = Invoke-Host $machine 'systemctl reset-failed; systemctl restart local'
        }

        function Assert-Member {
            Invoke-Etcdctl $machine '--user root:correct-horse get key' | Should -Be key, kept
            "$(Invoke-Etcdctl $machine 'get key 2>&1 || :')" | Should -BeLike '*user name is empty*'
            foreach ($port in 2379, 2380) {
                curl --silent --noproxy '*' --max-time 30 "$($machine.Address):$port/version"
                $LASTEXITCODE | Should -Be 7
            }
        }
    }

    It 'is refused with <Line>' -ForEach @(
        @{ Line = 'ETCD_WAL_DIR=/var/lib/etcd/wal'; Reason = 'separate WAL folder' }
        @{ Line = 'ETCD_LISTEN_PEER_URLS=http://192.0.2.7:2380'; Reason = 'would also be reachable' }
    ) {
        $null = Invoke-Host $machine 'ip address replace 192.0.2.7/32 dev lo'
        Reset-Member $Line

        { Import-AppVersion @import } | Should -Throw "*$Reason*"
    }

    It 'is refused with a learner' {
        Reset-Member 'ETCD_QUOTA_BACKEND_BYTES=100000000', 'DAEMON_ARGS=--max-txn-ops 2'
        $id = (Invoke-Etcdctl $machine 'member add new --learner --peer-urls http://127.0.0.9:2380') -match '^Member ' -replace
            '^Member +(\w+).*', '$1'

        { Import-AppVersion @import } | Should -Throw '*has a learner*'

        $null = Invoke-Etcdctl $machine "member remove $id"
    }

    It 'stays local and requires a login after an import and a restart' {
        $null = 'put key kept', 'user add root:correct-horse', 'auth enable' | ForEach-Object { Invoke-Etcdctl $machine $_ }

        $null = Import-AppVersion @import
        Assert-Member
        $null = Restart-AppVersion @on -ObserveSec 0 @quiet
        Assert-Member
    }

    It 'stays local and requires a login after a switch' {
        $password = [Net.NetworkCredential]::new('', 'correct-horse').SecurePassword
        $null = Set-AppSetting @on -Name ETCD_ROOT_PASSWORD -Secret $password 3>$null
        $null = Set-AppSetting @on -Name ETCD_AUTH_TOKEN -Value simple 3>$null
        Publish-EtcdUpgrade $machine $import.Path @{ SigningKey = $demo.SigningKey }

        $null = Switch-AppVersion @on -Version 9.0 @quiet

        Assert-Member
    }

    It "is exported with its options and without root's password, and outlasts VersionManager" {
        $null = Export-AppVersion @on @quiet
        Assert-Member
        $null = Uninstall-VmNode -Node $machine.Name @quiet
        $null = Invoke-Host $machine 'systemctl restart kv-9.0'

        Assert-Member
        Invoke-Host $machine 'curl -s 127.0.0.1:2379/metrics' | Should -Contain 'etcd_server_quota_backend_bytes 1e+08'
        $txn = "printf '\nget a\nget b\nget c\n\n\n' | etcdctl --command-timeout 60s --user root:correct-horse txn 2>&1 || :"
        "$(Invoke-Host $machine $txn)" | Should -BeLike '*too many operations*'
        Invoke-Host $machine 'grep -c correct-horse /etc/default/kv-9.0 || :' | Should -Be 0
    }
}
