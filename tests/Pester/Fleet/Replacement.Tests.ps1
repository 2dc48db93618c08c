# Install-VmNode replaces working daemons, under a Redis whose only copy of a key is in memory.

BeforeAll {
    Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
    Import-TestedModule
    $fleet = Get-TestFleet
    $node = $fleet.Nodes[0]
    $daemon = Get-BuiltFile 'vmproxy/vmproxy'
    $configuration = Join-Path $fleet.Hosts[0].Folder 'etc/vmproxy/vmproxy.json'

    function Get-DaemonId([int] $Index = 0) { Invoke-TestNode $Index 'cat /run/vmproxy/vmproxy.pid' }

    function Get-Installation {
        Invoke-TestNode 0 ('cd /var/lib/vmproxy/state; cksum /usr/local/bin/vm* /etc/vmproxy/* /etc/systemd/system/vmproxy* ' +
            'node.json added.json added/file *.damaged-* 2>/dev/null') -AllowFailure
    }

    # A daemon that is a shell script with these cases for its command. Other commands go to the real daemon.
    function New-Daemon([string] $Cases) {
        Set-Content "$TestDrive/vmproxy" "#!/bin/bash`ncase `$1 in $Cases ;; esac`nexec -a `"`$0`" /run/real-vmproxy `"`$@`""
        "$TestDrive/vmproxy"
    }

    function Get-InstallError([hashtable] $With, [string[]] $Nodes = $node) {
        $Nodes | Install-VmNode @With -ThrottleLimit 1 -ErrorAction SilentlyContinue -ErrorVariable errors | Should -BeNullOrEmpty
        $errors.FullyQualifiedErrorId | Should -BeLike 'InstallFailed,*'
        $errors.Exception.Message
    }

    function Assert-RedisUntouched {
        (Get-VmGuest -Node $node -Application unsaved).Pid | Should -Be $guest.Pid
        Invoke-TestNode 0 'timeout 20 redis-cli -p 6391 get key' | Should -Be value
    }
}

Describe 'Replacing a working daemon' -Tag Integration {
    BeforeAll {
        $release = New-TestRelease -Application unsaved -Version 1.0 -With @{
            Start = '/usr/bin/redis-server', '--port', '6391', '--protected-mode', 'no', '--dir', '/var/lib/unsaved'
            Port = 'tcp/6391'; State = '/var/lib/unsaved'; HealthHook = '/usr/bin/redis-cli', '-p', '6391', 'ping'
        }
        Publish-TestVersion -Path $release -Application unsaved -Version 1.0 -Node $node
        $guest = Get-VmGuest -Node $node -Application unsaved
        $null = Invoke-TestNode 0 'cp /usr/local/bin/vmproxy /run/real-vmproxy; timeout 20 redis-cli -p 6391 set key value'
    }

    AfterEach { Remove-Item $configuration -ErrorAction Ignore }

    AfterAll {
        $null = Invoke-TestNode 0 'rm -f /run/real-vmproxy /var/lib/vmproxy/state/*.damaged-*'
        Stop-AppVersion -Node $node -Application unsaved -Version 1.0 -DrainSec 0 -Force -Accept Access, Loss, WrongResult
    }

    It 'is refused for <Name>, before the daemon stops' -ForEach @(
        @{ Name = 'a bad configuration'; Text = '{"syncSlots":0}'; With = @{ Force = $true }; Message = 'syncSlots' }
        @{ Name = 'an address that the host lacks'; Text = '{}'; With = @{ Address = '192.0.2.9' }; Message = '192.0.2.9' }
    ) {
        Set-Content $configuration $Text
        $before = (Get-DaemonId), (Get-Installation)
        Get-InstallError ($With + @{ DaemonPath = $daemon }) | Should -BeLike "*was not replaced*$Message*"
        (Get-DaemonId), (Get-Installation) | Should -Be $before
    }

    It 'is rolled back if the new daemon discards state' {
        $before = Get-Installation
        $forgetful = New-Daemon 'serve) echo x >/var/lib/vmproxy/state/guests.json'
        Get-InstallError @{ DaemonPath = $forgetful } | Should -BeLike '*cannot read*guests.json*was restored and is running*'
        Get-Installation | Should -Be $before
        Assert-RedisUntouched
    }

    Context 'with the supervisor <_>' -ForEach 'none', 'systemd' {
        BeforeAll {
            $supervisor = $_
            if ($supervisor -eq 'systemd') {
                Copy-Item "$PSScriptRoot/replacement/systemctl.sh" (Split-Path $configuration)
                $null = Invoke-TestNode 0 ('set -e; install /etc/vmproxy/systemctl.sh /usr/local/bin/systemctl; ' +
                    'mkdir -p /run/systemd/system /etc/systemd/system; touch /etc/systemd/system/vmproxy.service')
            }
        }

        AfterAll {
            $null = Invoke-TestNode 0 ('rm -rf /run/systemd/system /etc/systemd/system/vmproxy*.service ' +
                '/usr/local/bin/systemctl /etc/vmproxy/systemctl.sh')
        }

        It 'accepts a configuration that Windows PowerShell saved' {
            Set-Content $configuration "{`r`n`"hidden`": null`r`n}" -Encoding unicode
            $before = Get-DaemonId
            (Install-VmNode $node -DaemonPath $daemon -Force).Supervisor | Should -Be $supervisor
            Get-DaemonId | Should -Not -Be $before
            Get-Installation | Should -Not -Match '\.previous|\.new'
        }

        It 'restores binaries, configuration and state if the new daemon fails, and stops the rollout' {
            Set-Content $configuration '{ "syncSlots": 7 }' -Encoding unicode
            Set-Content "$TestDrive/gateway" 'another gateway'
            $broken = New-Daemon 'serve) cd /var/lib/vmproxy/state; mkdir added
                echo ''{"format":99}'' | tee *.json added.json added/file; exit 1'
            $before = (Get-Installation), (Get-DaemonId 1)

            $with = @{ DaemonPath = $broken; GatewayPath = "$TestDrive/gateway"; Address = $fleet.Hosts[0].Address }
            $first, $second = Get-InstallError $with $fleet.Nodes[0, 1]

            $first | Should -BeLike '*was restored and is running*'
            $second | Should -BeLike "*the rollout stopped at $node*"
            (Get-Installation), (Get-DaemonId 1) | Should -Be $before
            Assert-RedisUntouched
        }
    }
}
