# The .deb together with Install-VmNode, on a node with systemd and a Redis whose only copy of a key is in memory. Each test
# continues from the one before.

BeforeAll {
    Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
    Import-TestedModule
    Push-Location (Join-Path $PSScriptRoot '../../..')
    $out = Join-Path $PWD 'out'
    . ./scripts/build/Steps.ps1
    . ./scripts/build/Package.ps1

    $at = & (Get-RepositoryScript New-Testbed.ps1) -Name "deb-$PID" -Nodes 1 -Temporary
    $notices = (New-Item "$TestDrive/THIRD-PARTY-NOTICES.txt" -Value 'Package.Tests.ps1 tests the content.').FullName
    # xz takes most of a minute, and lintian rejects a package that is not compressed.
    $env:DPKG_DEB_COMPRESSOR_TYPE, $env:DPKG_DEB_COMPRESSOR_LEVEL = 'gzip', '1'
    New-DebianPackage -Build @(Get-NodeBuild)[0] -Version (Get-ModuleVersion) -Notices $notices -Destination $TestDrive
    Copy-Item "$TestDrive/*.deb" "$($at.Folder)/tmp/vmproxy.deb"
    Copy-Item "$PSScriptRoot/boot-systemd.sh" "$($at.Folder)/tmp"
    $knownHosts = "$TestDrive/known_hosts"
    Get-Content $at.KnownHostsPath | ForEach-Object { $_; $_ -replace '^\S+', "[$($at.Address)]:2222" } | Set-Content $knownHosts
    $booted = $at.PSObject.Copy()
    $booted.SshPort, $booted.KnownHostsPath = 2222, $knownHosts

    function Get-DaemonId { Invoke-Host $booted 'systemctl show --property MainPID --value vmproxy' }

    function Get-DaemonFile { Invoke-Host $booted "readlink /proc/$(Get-DaemonId)/exe" }

    function Assert-RedisUntouched {
        Invoke-Host $booted 'timeout 60 sh -c "until vmproxy status >/dev/null 2>&1; do sleep 0.1; done; redis-cli get key"' |
            Should -Be value
    }

    $null = Invoke-Host $at 'setsid unshare --mount --pid --fork --mount-proc /tmp/boot-systemd.sh >/tmp/boot.log 2>&1 &
        timeout 60 sh -c "until ss -Htln sport 2222 | grep -q .; do sleep 0.1; done" || { cat /tmp/boot.log; exit 1; }'
    $node = Connect-VmNode $at.Address -Port 2222 -UserName root -KeyFilePath $at.KeyFile -KnownHostsPath $knownHosts
}

AfterAll {
    $node | Disconnect-VmNode
    & (Get-RepositoryScript Remove-Testbed.ps1) -Name "deb-$PID"
    Pop-Location
    $env:DPKG_DEB_COMPRESSOR_TYPE = $env:DPKG_DEB_COMPRESSOR_LEVEL = $null
}

Describe 'The Debian package on a node' -Tag Integration {
    It 'leaves a daemon alone that Install-VmNode copied' {
        $null = $node | Install-VmNode
        $null = New-Item "$TestDrive/cache/redis.conf" -Force -Value "port 6379`n"
        $null = New-AppRelease "$TestDrive/cache" cache 1.0 -Recipe redis | Invoke-AppUpgrade -Node $node -ObserveSec 0
        $null = Invoke-Host $booted 'redis-cli set key value'
        $before = Get-DaemonId

        Invoke-Host $booted 'dpkg -i /tmp/vmproxy.deb; dpkg --purge vmproxy; dpkg -i /tmp/vmproxy.deb; dpkg --verify vmproxy' |
            Out-String | Should -BeLike '*Run Install-VmNode to switch*'

        Get-DaemonId | Should -Be $before
        Invoke-Host $booted 'systemctl is-enabled vmproxy' | Should -Be enabled
    }

    It 'is rolled back to the copied daemon if its own does not start' {
        $null = Invoke-Host $booted 'sed -i.good "s|^ExecStart=.*|ExecStart=/bin/false|" /lib/systemd/system/vmproxy.service'
        try { $fault = Assert-OneError InstallFailed Install-VmNode -PassThru { $node | Install-VmNode } }
        finally { $null = Invoke-Host $booted 'cd /lib/systemd/system; mv vmproxy.service.good vmproxy.service' }

        "$fault" | Should -BeLike '*was restored and is running*'
        Get-DaemonFile | Should -Be /usr/local/bin/vmproxy
        Invoke-Host $booted 'echo /usr/local/bin/vm*' | Should -Be '/usr/local/bin/vmgateway /usr/local/bin/vmproxy'
        Assert-RedisUntouched
    }

    It 'takes over with Install-VmNode, which then replaces none of its files' {
        ($node | Install-VmNode).Action | Should -Be Upgraded

        Get-DaemonFile | Should -Be /usr/bin/vmproxy
        Invoke-Host $booted 'find /usr/local/bin /etc/systemd/system -name "vm*" -printf "%l\n"' |
            Out-String | Should -Match '^/usr/bin/vmproxy\s+(/usr)?/lib/systemd/system/vmproxy.service$'
        Assert-RedisUntouched
        ($node | Install-VmNode).Action | Should -Be Unchanged
        Assert-OneError InstallFailed Install-VmNode { $node | Install-VmNode -DaemonPath (Get-BuiltFile 'vmproxy/vmproxy') }
    }

    It 'restarts the daemon in an upgrade, but only if the new one accepts the node' {
        $before = Get-DaemonId
        Invoke-Host $booted 'echo ''{"syncSlots":0}'' >/etc/vmproxy/vmproxy.json; ! dpkg -i /tmp/vmproxy.deb' |
            Out-String | Should -BeLike '*syncSlots*previous one still runs*'
        Get-DaemonId | Should -Be $before

        $null = Invoke-Host $booted 'rm /etc/vmproxy/vmproxy.json; dpkg --configure vmproxy'

        Get-DaemonId | Should -Not -Be $before
        Assert-RedisUntouched
    }

    It 'runs a cutover to a new guest' {
        $null = New-AppRelease "$TestDrive/cache" cache 2.0 -Recipe redis -Force |
            Invoke-AppUpgrade -Node $node -ObserveSec 0 -Retire

        (Get-VmGuest -Node $node).Version | Should -Be '2.0'
        Assert-RedisUntouched
    }

    It 'stops the guests with their unit, after the daemon, and starts them again' {
        $null = Invoke-Host $booted 'systemctl stop vmproxy-guests'

        Invoke-Host $booted 'pgrep redis-server || :; ! systemctl is-active vmproxy' | Should -Be inactive
        Invoke-Host $booted 'systemctl start vmproxy; systemctl is-active vmproxy-guests' | Should -Be active
        Assert-RedisUntouched
    }

    It 'cannot be removed while a guest runs, even if the daemon does not' {
        Invoke-Host $booted 'systemctl stop vmproxy; ! dpkg --purge vmproxy' | Out-String |
            Should -BeLike '*applications run on this node*'

        ($node | Install-VmNode).Action | Should -Be Started
        Assert-RedisUntouched
    }

    It 'stays installed after Uninstall-VmNode, and keeps data and configuration when it is purged' {
        $node | Uninstall-VmNode -Force -WarningVariable warnings -WarningAction SilentlyContinue
        "$warnings" | Should -BeLike '*vmproxy is still installed*'
        Invoke-Host $booted 'dpkg --verify vmproxy; ! systemctl is-enabled vmproxy' | Should -Be disabled

        $null = Invoke-Host $booted 'dpkg --purge vmproxy && ls -d /var/lib/vmproxy/guests/cache /etc/vmproxy'
    }
}

Describe 'The Debian package' -Tag Long {
    It 'passes lintian' {
        # Whether the programs are position-independent is decided where they are linked.
        $package = Get-Item "$TestDrive/*.deb"
        $findings = lintian --allow-root --fail-on 'error,warning' --suppress-tags hardening-no-pie $package 2>&1
        $LASTEXITCODE | Should -Be 0 -Because ($findings -join "`n")
    }

    It 'does not start by itself on a new node, and cleans up when it is removed from an idle one' {
        $null = Invoke-Host $booted 'find /var/lib/vmproxy -mindepth 1 -delete; dpkg -i /tmp/vmproxy.deb'
        Invoke-Host $booted '! systemctl is-enabled vmproxy; ! systemctl is-active vmproxy' | Should -Be disabled, inactive
        ($node | Install-VmNode).Action | Should -Be Installed
        Get-DaemonFile | Should -Be /usr/bin/vmproxy

        $null = Invoke-Host $booted 'dpkg --remove vmproxy'

        Invoke-Host $booted 'nft list ruleset; pgrep -x vmproxy || :; find /usr/local/bin /etc/systemd/system -name "vm*"' |
            Should -BeNullOrEmpty
    }
}
