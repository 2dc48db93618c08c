# A part of Etcd.Tests.ps1: a single member with Debian's unit and addresses, on the first host.

Context 'as a single member for local clients' {
    BeforeAll {
        $machine = $machines[0]
        . "$PSScriptRoot/../Access.ps1"
        $story = @{}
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
            curl --silent --noproxy '*' --max-time 30 "$($machine.Address):2380/version"
            $LASTEXITCODE | Should -Be 7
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
        $story.Access = New-AccessTest $machine etcd 2379 -Then {
            'put key kept', 'user add root:correct-horse', 'auth enable' | ForEach-Object { Invoke-Etcdctl $machine $_ }
        }
        $story.Access.Answers -match '^other' -notmatch 'unreachable' | Should -BeNullOrEmpty

        $null = Import-AppVersion @import
        Assert-Access $story.Access
        $password = [Net.NetworkCredential]::new('', 'correct-horse').SecurePassword
        $null = Set-AppSetting @on -Name ETCD_ROOT_PASSWORD -Secret $password 3>$null
        $null = Set-AppSetting @on -Name ETCD_AUTH_TOKEN -Value simple 3>$null
        $null = Restart-AppVersion @on -ObserveSec 0 @quiet
        Assert-Member
    }

    It "is found by its guest, and not by another guest's program of the same name" {
        $data = (Invoke-Host $machine 'cat /etc/default/local') -match '^ETCD_DATA_DIR=' -replace '.*='
        $null = Invoke-Host $machine 'mkdir /var/lib/decoy; cp /bin/bash /var/lib/decoy/etcd'
        $decoy = "ln -s $data /var/lib/etcd-cluster; /var/lib/decoy/etcd -c 'sleep 600; :' --data-dir"
        $folder = New-Item "$TestDrive/decoy" -ItemType Directory
        Set-Content "$folder/readme" 'It starts after the member, so it has the higher process id.'
        $null = Set-AppFolder decoy Shared /var/lib/decoy -Node $machine.Name -ErrorAction Stop 3>$null
        $null = New-AppRelease $folder decoy 1.0 -Start /bin/sh, -c, $decoy -User root -SigningKey $demo.SigningKey |
            Publish-AppVersion -Node $machine.Name | Wait-AppUpgrade -ErrorAction Stop 6>$null
        Wait-Until { Invoke-Host $machine 'pgrep -f "^/var/lib/decoy/etcd" || :' } -Because 'the other guest runs its file'

        # With that program, the plan would fail for its version.
        Export-AppVersion @on -WhatIf @quiet
        $null = Stop-AppVersion decoy 1.0 -Node $machine.Name -Accept StopsApplication @quiet
    }

    It 'stays local and requires a login after a switch and a rollback' {
        $imported = (Get-AppVersion @on).Version
        Publish-EtcdUpgrade $machine $import.Path @{ SigningKey = $demo.SigningKey }

        foreach ($version in '9.0', $imported) {
            $null = Switch-AppVersion @on -Version $version @quiet
            Assert-Access $story.Access
            Wait-Until { (Get-AppTraffic @on).Cutover.State -ne 'Running' } -TimeoutSeconds 120 -Because 'it is cleaned up'
        }
        $null = Switch-AppVersion @on -Version 9.0 @quiet

        Assert-Member
    }

    It "is exported with its options and without root's password, and outlasts VersionManager" {
        $null = Export-AppVersion @on @quiet
        Assert-Access $story.Access
        $null = Uninstall-VmNode -Node $machine.Name -RemoveState @quiet
        $null = Invoke-Host $machine 'systemctl restart kv-9.0'

        Assert-Member
        Invoke-Host $machine 'curl -s 127.0.0.1:2379/metrics' | Should -Contain 'etcd_server_quota_backend_bytes 1e+08'
        $txn = "printf '\nget a\nget b\nget c\n\n\n' | etcdctl --command-timeout 60s --user root:correct-horse txn 2>&1 || :"
        "$(Invoke-Host $machine $txn)" | Should -BeLike '*too many operations*'
        Invoke-Host $machine 'grep -c correct-horse /etc/default/kv-9.0 || :' | Should -Be 0
    }
}
