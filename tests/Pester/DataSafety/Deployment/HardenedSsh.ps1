# Nodes whose sshd allows one session per connection, and whose operator needs a password for sudo. The nodes get this machine's
# sudo, or else Debian's package, unpacked in their own mounts.

BeforeAll {
    function ConvertTo-Secret([string] $Text) { [Net.NetworkCredential]::new('', $Text).SecurePassword }

    function Connect-Operator([object[]] $Node, [securestring] $Password, [string] $User = 'ops') {
        $Node | Select-Object Name, Address, KeyFile, KnownHostsPath |
            Connect-VmNode -UserName $User -ConfigPath /dev/null -SudoPassword $Password -ErrorAction Stop
    }
}

Describe 'Nodes with MaxSessions 1 and a sudo password' {
    BeforeAll {
        $marker = [guid]::NewGuid().ToString('N')
        $text = " -$marker 'a`" `$b \n %s $([char]0xE9) "
        $password = ConvertTo-Secret $text
        if (-not (Test-Path /usr/bin/sudo)) {
            & env -C $TestDrive apt-get download -qq -o APT::Sandbox::User=root sudo
            $hosts | ForEach-Object { Copy-Item "$TestDrive/sudo_*.deb" "$($_.Folder)/tmp/sudo.deb" }
        }
        # On the second node, sudo does not ask before the commands whose input matters.
        $exempt = '', 'ops ALL=(ALL) NOPASSWD: /usr/local/bin/vmproxy, /usr/bin/tee, /usr/bin/sh'
        foreach ($index in 0, 1) {
            Invoke-Host $hosts[$index] (@'
if [ -e /tmp/sudo.deb ]; then
    dpkg-deb -x /tmp/sudo.deb /var/lib/sudo-package
    for each in usr/bin usr/libexec; do mount -t overlay -o "lowerdir=/var/lib/sudo-package/$each:/$each" overlay "/$each"; done
    cp /var/lib/sudo-package/etc/pam.d/sudo /etc/pam.d/
fi
printf '#!/bin/sh\n{{ printf "%%s\\n" "$@"; env; }} >>/tmp/sessions-$USER\nexec /bin/sh "$@"\n' >/usr/local/bin/recording-shell
chmod 755 /usr/local/bin/recording-shell /etc/ssh
chmod 644 /etc/ssh/authorized_keys
for user in ops free stranger; do useradd -p '*' -M -d / -s /usr/local/bin/recording-shell $user; done
chpasswd <<'END'
ops:{0}
stranger:{0}
END
cat >/etc/sudoers <<'END'
Defaults timestamp_timeout=0, logfile=/var/log/sudo.log, log_input, !compress_io
ops ALL=(ALL) ALL
free ALL=(ALL) NOPASSWD: ALL
{1}
END
chmod 440 /etc/sudoers
sed -i 's/^MaxSessions.*/MaxSessions 1/' /etc/ssh/sshd_config
kill -HUP "$(cat /run/sshd.pid)"
until [ "$(grep -c 'Server listening' /run/sshd.log)" -ge 2 ]; do sleep 0.1; done
'@ -f $text, $exempt[$index])
        }
    }

    AfterAll { Disconnect-VmNode $hosts.Name -ErrorAction Ignore }

    It 'reject a wrong password, which later commands do not try again' {
        $failure = { Connect-Operator $hosts (ConvertTo-Secret "wrong $marker") } | Should -Throw -PassThru
        $failure.FullyQualifiedErrorId | Should -BeLike 'PermissionDenied,*'
        "$failure" | Should -BeLike "*sudo rejected the password of 'ops'*"
        $failure | Get-Error | Out-String -Width 4096 | Should -Not -BeLike "*$marker*"

        $log = "$($hosts[0].Folder)/var/log/sudo.log"
        $null = $hosts | Select-Object Name, Address, KeyFile, KnownHostsPath |
            Connect-VmNode -UserName ops -SudoPassword (ConvertTo-Secret wrong) -ErrorAction SilentlyContinue
        $attempts = @(Select-String 'incorrect password' $log).Count
        $attempts | Should -BeGreaterThan 0
        { Get-VmGuest -Node $hosts[0].Name -ErrorAction Stop } | Should -Throw '*sudo rejected the password*'
        @(Select-String 'incorrect password' $log).Count | Should -Be $attempts
    }

    It 'reject an invalid password: <Case>' -ForEach @{ Case = 'empty'; Bad = '' }, @{ Case = 'lines'; Bad = "a`nb" } {
        { Connect-Operator $hosts[0] (ConvertTo-Secret $Bad) } | Should -Throw '-SudoPassword must not*'
    }

    It 'say that a user may not use sudo' {
        { Connect-Operator $hosts[0] $password stranger } | Should -Throw "*'stranger' cannot use sudo*may not run sudo*"
    }

    It 'ignore the password where none is needed: <_>' -ForEach 'root', 'free' {
        $node = Connect-Operator $hosts[0] (ConvertTo-Secret wrong) $_

        ($node | Test-VmNode | Where-Object Check -EQ Root).Passed | Should -BeTrue
    }

    It 'install the daemon once the password is given' {
        $hosts | ForEach-Object { "$($_.Folder)/usr/local/bin/vmproxy" | Should -Not -Exist -Because 'sudo must upload it' }
        $setup = @{ DaemonPath = Get-BuiltFile 'vmproxy/vmproxy'; ErrorAction = 'Stop' }
        $nodes = $hosts | Select-Object Name, Address, KeyFile, KnownHostsPath | Connect-VmNode -UserName ops
        { $nodes | Install-VmNode @setup } | Should -Throw -ErrorId 'PermissionDenied,*'

        $nodes = Connect-Operator $hosts $password

        ($nodes | Install-VmNode @setup).Action | Should -Be Installed, Installed
        ($nodes | Install-VmNode @setup).Action | Should -Be Unchanged, Unchanged
    }

    It 'publish and roll out, and run commands while a log is followed' {
        $nodes = Get-VmNode $hosts.Name
        $start = '/bin/sh', '-c', "echo started; $(Get-EchoCommand tcp/7000)"
        $folders = foreach ($version in '1.0', '2.0') {
            $folder = (New-Item "$TestDrive/$version/file" -Value $version -Force).DirectoryName
            $null = New-AppRelease $folder web $version $start -Port tcp/7000
            $folder
        }

        Publish-TestVersion $folders[0] -Application web -Version 1.0 -Node $nodes.Name
        $null = $nodes | Invoke-AppUpgrade $folders[1] -ObserveSec 0 -Confirm:$false -ErrorAction Stop

        Get-VmLog web 2.0 -Node $nodes[0] -Follow | Select-Object -First 1 |
            ForEach-Object { Invoke-VmGuest web 2.0 -Node $nodes cat /app/file } | Should -Be '2.0', '2.0'
        Get-Content "$($hosts[0].Folder)/run/sshd.log" -Raw | Should -BeLike '*no more sessions*'
    }

    It 'have the password in no command line, environment, input or file' {
        foreach ($node in $hosts) {
            Get-Content "$($node.Folder)/tmp/sessions-ops" -Raw | Should -BeLike '*vmproxy*connect*'
            & grep -rl 'GET /v1/node' "$($node.Folder)/var/log/sudo-io" | Should -Not -BeNullOrEmpty

            & grep -rlF -D skip $marker $node.Folder | Should -BeNullOrEmpty
            Invoke-Host $node 'cat /proc/[0-9]*/cmdline /proc/[0-9]*/environ 2>/dev/null || true' |
                Out-String | Should -Not -Match $marker
        }
    }

    It 'uninstall the daemon' {
        Get-VmNode $hosts.Name | Uninstall-VmNode -Force -Confirm:$false -ErrorAction Stop

        $hosts | ForEach-Object { "$($_.Folder)/usr/local/bin/vmproxy" | Should -Not -Exist }
    }
}
