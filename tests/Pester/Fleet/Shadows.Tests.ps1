# The isolation of shadows, on two nodes and a host without a daemon. Every server responds with its name. The tests
# build on each other.

BeforeAll {
    Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
    Import-Module (Join-Path $PSScriptRoot '../../../module/testbed/VersionManager.Testbed.psd1')
    Import-TestedModule
    $fleet = Get-TestFleet
    $nodes = $fleet.Nodes[0, 1]

    # All hosts of the fleet have the daemon, so its testbed gets a fourth.
    $extra = @{ Testbed = $fleet.Testbed; Node = 'n4' }
    $bare = $fleet.Hosts[0].PSObject.Copy()
    $bare.Name, $bare.Address, $bare.Folder = $bare.Name, $bare.Address, $bare.Folder -replace '1$', '4'
    Start-TestbedNode @extra -Address $bare.Address
    Wait-TestbedNode @extra -Deadline (Get-Date).AddSeconds(60)
    Add-Content $bare.KnownHostsPath "$($bare.Address) $(Get-Content "$($bare.Folder)/ssh/ssh_host_ed25519_key.pub")"
    $hosts = $fleet.Hosts[0, 1] + $bare
    $here, $peer, $outside = $hosts | ForEach-Object Address
    $program = Get-Content (Join-Path $PSScriptRoot 'shadows/peer.py') -Raw

    function Invoke-InGuest([string] $Version, [string] $Command) {
        Invoke-VmGuest shop $Version -Node $nodes[0] -Command sh, -c, $Command -ErrorAction Stop | ForEach-Object { "$_" }
    }

    function Get-ShadowResponse([string[]] $Target) { Invoke-InGuest 2.0 "python3 peer.py ask $Target" }

    function Get-ClientResponse([string[]] $Target) { Invoke-Host $hosts[2] "python3 /run/peer.py ask $Target" }

    function New-ShopRelease([string] $Version) {
        $folder = (New-Item -ItemType Directory (Join-Path $TestDrive "shop-$Version")).FullName
        Set-Content "$folder/peer.py" $program
        Set-Content "$folder/run.sh" '#!/bin/sh', 'echo "$VM_VERSION" >/data/version', 'busybox httpd -p 7301 -h /data',
            "(until test -e /data/sent; do sleep 0.2; done; exec python3 peer.py send $outside 5140 >/data/sent) &",
            'exec python3 peer.py serve "$VM_VERSION${VM_SHADOW:+-shadow}" 7300 40001'
        Set-Content "$folder/migrate.sh" '#!/bin/sh -e', 'cp "$VM_PREDECESSOR_STATE/0/version" /data/copied',
            'python3 peer.py ask "tcp/$VM_PREDECESSOR_ADDRESS:7300" >/data/asked'
        & chmod 555 "$folder/run.sh" "$folder/migrate.sh"
        $with = @{
            Start = 'run.sh'; Port = 'tcp/7300', 'udp/7300'; State = '/data'; HostPort = 'tcp/5432', 'tcp/2525'
            MigrateHook = 'migrate.sh'; Gateway = @{ listen = 'tcp/7302'; upstream = 7301 }; FanOut = $true
        }
        $null = New-AppRelease -Path $folder -Application shop -Version $Version @with
        $folder
    }

    # The allowed destinations come first.
    function Assert-Isolation {
        Get-ShadowResponse "tcp/${outside}:6379", "udp/${outside}:5353", 'tcp/127.0.0.1:5432' |
            Should -Be 'host', 'host', 'host'
        $denied = @(
            "tcp/${outside}:2525", "tcp/${outside}:7300", "tcp/${outside}:40001"
            'tcp/127.0.0.1:2525', "tcp/${here}:2525", 'tcp/169.254.77.1:2525', "tcp/${peer}:5432", "tcp/${peer}:40001"
            "tcp/${here}:7302", "tcp/${peer}:7302", 'tcp/169.254.77.1:7302', "tcp/${peer}:7077", 'tcp/169.254.77.2:7300'
        )
        $responses = @(Get-ShadowResponse $denied)
        $responses | Should -HaveCount $denied.Count
        0..($denied.Count - 1) | Where-Object { $responses[$_] -ne 'refused' } | ForEach-Object { $denied[$_] } |
            Should -BeNullOrEmpty
        # The kernel sends about one ICMP error per second, so a datagram may be dropped without one.
        Get-ShadowResponse "udp/${outside}:2525" | Should -BeIn 'refused', 'timeout'
    }

    $ports = '2525 5432', '2525 5432', '2525 5353 6379 7300 40001'
    foreach ($index in 0..2) {
        $null = Invoke-Host $hosts[$index] "cat >/run/peer.py <<'PROGRAM'`n${program}PROGRAM"
        $null = Invoke-Host $hosts[$index] "python3 /run/peer.py serve host $($ports[$index]) >/dev/null 2>&1 &
            echo `$! >/run/peer.pid"
    }
    Publish-TestVersion (New-ShopRelease 1.0) -Application shop -Version 1.0 -Node $nodes
    $null = Set-AppSetting shop TOKEN -Secret ([Net.NetworkCredential]::new('', 'open-sesame').SecurePassword) -Node $nodes[0]
    $release = New-ShopRelease 2.0
    $allowed = "${outside}:6379", "udp/${outside}:5353", 'tcp/5432'
    $null = Publish-AppVersion $release -Node $nodes[0] -Shadow -AllowOutbound $allowed -ErrorAction Stop
}

AfterAll {
    Stop-TestbedNode @extra
    $null = Invoke-Host $hosts[0, 1] 'kill $(cat /run/peer.pid)'
    Get-AppShadow shop -Node $nodes | Remove-AppShadow -Force
    # The versions stop at the same time, so a last migration could lose its target.
    Get-AppVersion shop -Node $nodes | Where-Object State -EQ Running | Sort-Object IsDefault |
        Stop-AppVersion -Force -Accept Access, Loss, WrongResult -DrainSec 0 -SkipMigration -WarningAction Ignore
    Remove-AppSetting shop TOKEN -Node $nodes[0] -Force
}

Describe 'A shadow' -Tag Integration {
    It 'has copied from its predecessor, and has the settings of the application' {
        Invoke-InGuest 2.0 'cat /data/copied /data/asked; echo $VM_APPLICATION ${#TOKEN}' | Should -Be '1.0', '1.0', 'shop 11'
        Invoke-InGuest 2.0 'echo $TOKEN' | Should -Not -BeLike '*sesame*'
        Invoke-Host $hosts[0] 'cd /var/lib/vmproxy/guests && echo shop/* shop.shadow/*' | Should -Be 'shop/1.0 shop.shadow/2.0'
    }

    It 'reaches only what is allowed' {
        Assert-Isolation
        Get-ShadowResponse "udp/${outside}:7300" | Should -BeIn 'refused', 'timeout'
        Invoke-InGuest 1.0 "python3 peer.py ask tcp/${outside}:2525 udp/${outside}:7300 tcp/127.0.0.1:2525" |
            Should -Be 'host', 'host', 'host'
    }

    It 'reaches no real version of a peer, and does not spread to it' {
        Get-ShadowResponse "tcp/${peer}:7300", "udp/${peer}:7300" | Should -Be 'refused', 'timeout'
        Get-AppVersion shop -Node $nodes[1] | ForEach-Object Version | Should -Be '1.0'
    }

    It 'reaches the shadow of a peer, which neither clients nor real versions do' {
        $null = Publish-AppVersion $release -Node $nodes[1] -Shadow -ErrorAction Stop

        Get-ShadowResponse "tcp/${peer}:7300", "udp/${peer}:7300" | Should -Be '2.0-shadow', '2.0-shadow'
        Invoke-InGuest 1.0 "python3 peer.py ask tcp/${peer}:7300 udp/${peer}:7300" | Should -Be '1.0', '1.0'
        Get-ClientResponse "tcp/${peer}:7300", "udp/${peer}:7300", "tcp/${peer}:40001" | Should -Be '1.0', '1.0', '1.0'
    }

    It 'has its secrets redacted from a trace, as the real version has' {
        $probe = @{ Port = 'udp/7300'; Body = 'probe-17 open-sesame.'; Marker = 'probe-17' }

        $result = Compare-AppVersion shop -PerHop -Node $nodes[0] -EntryNode $nodes[0] @probe -ErrorAction Stop

        $result.Hops[0].Baseline.Text, $result.Hops[0].Compared.Text | Should -Be 'probe-17 ***.', 'probe-17 ***.'
    }
}

Describe 'A shadow that floods a peer' -Tag Long {
    BeforeAll {
        if (-not (Get-AppShadow shop -Node $nodes[1])) {
            $null = Publish-AppVersion $release -Node $nodes[1] -Shadow -ErrorAction Stop
        }
    }

    It 'stays within its limits, while every client request succeeds' {
        $request = "python3 /run/peer.py ask tcp/${here}:7300 udp/${here}:7300 tcp/${peer}:7300"
        $loop = "for i in `$(seq 500); do $request; test -e /run/stop && break; sleep 0.2; done; touch /run/done"
        $null = Invoke-Host $hosts[2] "($loop) >/run/responses 2>&1 &"
        try { $open = [int] (Invoke-InGuest 2.0 "python3 peer.py flood $peer 7300") }
        finally { $null = Invoke-Host $hosts[2] 'touch /run/stop' }

        $open | Should -BeGreaterThan 100
        $open | Should -BeLessOrEqual 1024
        Wait-Until { Invoke-Host $hosts[2] 'find /run -maxdepth 1 -name done' } -Because 'the client has stopped'
        Invoke-Host $hosts[2] 'sort -u /run/responses' | Should -Be '1.0'
    }
}

Describe 'A shadow with a peer' -Tag Integration {
    It 'sends nothing while the daemon is down and the firewall is flushed, and is isolated again afterwards' {
        $null = Invoke-Host $hosts[2] 'python3 /run/peer.py receive 5140 >/run/received 2>&1 &'
        Wait-Until { Invoke-Host $hosts[2] 'ss -Hlun sport = 5140' } -Because 'the host listens'
        Invoke-InGuest 2.0 'touch /data/sent'
        $sent = { [int] (Invoke-Host $hosts[0] 'wc -l </var/lib/vmproxy/guests/shop.shadow/2.0/state/0/sent') }

        $null = Invoke-Host $hosts[0] 'kill -KILL $(cat /run/vmproxy/vmproxy.pid) && nft flush ruleset'
        try {
            $before = & $sent
            Wait-Until { (& $sent) -gt $before + 20 } -Because 'the shadow sends without any rules'
        }
        finally { Restore-TestNode 0 }
        $null = Invoke-Host $hosts[0] 'nft flush ruleset'
        Wait-Until -Because 'it is repaired' {
            @(Invoke-Host $hosts[0] 'nft list tables') -like '*netdev vm*' | Select-Object -Skip 1
        }

        "$((Get-AppShadow shop -Node $nodes[0]).State)" | Should -Be 'Running'
        Assert-Isolation
        Get-ShadowResponse "tcp/${peer}:7300" | Should -Be '2.0-shadow'
        $null = Invoke-Host $hosts[0] "python3 -c `"import socket; socket.socket(type=2).sendto(b'node', ('$outside', 5140))`""
        Wait-Until { Invoke-Host $hosts[2] 'cat /run/received' } -Because 'the listener works'
        Invoke-Host $hosts[2] 'cat /run/received' | Should -Be 'node'
    }

    It 'reaches nothing of a peer whose daemon is down' {
        $null = Invoke-Host $hosts[1] 'kill -KILL $(cat /run/vmproxy/vmproxy.pid)'
        try { Get-ShadowResponse "tcp/${peer}:7300" | Should -BeIn 'refused', 'timeout' }
        finally { Restore-TestNode 1 }
    }

    It 'is promoted with fresh state' {
        Invoke-InGuest 2.0 'touch /data/of-the-shadow'

        Publish-TestVersion $release -Application shop -Version 2.0 -Node $nodes

        Wait-Until { -not (Get-AppShadow shop -Node $nodes) } -Because 'the shadows are removed'
        Invoke-InGuest 2.0 'ls /data' | Should -Be 'asked', 'copied', 'version'
        Get-ClientResponse "tcp/${here}:7300" | Should -Be '2.0'
        Invoke-Host $hosts[0] 'cd /var/lib/vmproxy/guests; echo shop*' | Should -Be 'shop'
    }
}
