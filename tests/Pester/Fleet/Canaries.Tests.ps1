# Which clients reach a canary, on a managed port and through the gateway. The clients are curl at loopback addresses of the node.

BeforeAll {
    Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
    Import-TestedModule
    $node = (Get-TestFleet).Nodes[0]
    $old, $new = foreach ($version in '1.0', '2.0') {
        $reply = 'while ($s->recv($_, 9)) { $s->send($ENV{VM_VERSION}) }'
        $start = @(
            '#!/bin/sh'
            "perl -MIO::Socket -e '`$s = IO::Socket::INET->new(Proto => q(udp), LocalPort => 7471); $reply' &"
            '[ $VM_VERSION = 1.0 ] || echo /shop:user:password >/tmp/httpd.conf'
            'touch /tmp/httpd.conf'
            'exec busybox httpd -f -p 7471 -c /tmp/httpd.conf'
        )
        $files = @{ 'run.sh' = $start -join "`n"; 'index.html' = "$version`n"; 'shop' = 'open' }
        New-TestRelease split $version -Files $files -With @{
            Start = 'run.sh'; Port = 'tcp/7471', 'udp/7471'; Strategy = 'Single'
            Gateway = @{ listen = 'tcp/7472'; upstream = 7471 }
        }
    }
    Publish-TestVersion $old -Application split -Version 1.0 -Node $node

    # The versions that answer the clients 127.0.1.1 to 127.0.1.60.
    function Get-Served([int] $Port) {
        $requests = 1..60 | ForEach-Object { "-sS -m 20 --interface 127.0.1.$_ http://127.0.0.1:$Port/" }
        (Invoke-TestNode 0 "curl $($requests -join ' --next ')") -split "`n"
    }

    function Get-UdpVersion {
        $socket = 'IO::Socket::INET->new(Proto => q(udp), LocalAddr => q(127.0.2.1:7473), PeerAddr => q(127.0.0.1:7471))'
        Invoke-TestNode 0 "timeout 20 perl -MIO::Socket -e '`$s = $socket; `$s->send(1); `$s->recv(`$_, 9); print'"
    }

    $plan = @{ CanaryPercent = 30; CanaryAddress = '127.0.2.0/24'; ObserveSec = 0; MinimumSample = 0 }
    { Invoke-AppUpgrade $new -Node $node @plan -RequireApproval -ApprovalTimeoutSec 0 } | Should -Throw -ErrorId 'RolloutPaused*'
}

AfterAll {
    $null = Stop-AppRollout split -Node $node -Confirm:$false
    $null = Stop-AppVersion split 1.0 -Node $node -Force -Accept Access, Loss, WrongResult -DrainSec 0
}

Describe 'A canary of 30 %' -Tag Integration {
    It 'gets the same clients on the managed port and through the gateway' {
        $served = Get-Served 7471
        ($served -eq '2.0').Count | Should -BeIn (10..26)
        Get-Served 7472 | Should -Be $served
    }

    It 'keeps them after a firewall flush' {
        $null = Invoke-TestNode 0 'nft flush ruleset'
        Get-Served 7471 | Should -Be (Get-Served 7472)
    }

    It 'shows when its last client left' {
        Wait-Until { (Get-AppUsage split -Node $node | Where-Object Version -EQ '2.0').LastUse } -Because 'it is idle' -Is {
            $_ -and $_ -lt [DateTimeOffset]::Now.AddSeconds(-2)
        }
    }

    It 'returns all clients at a rollback, also a UDP flow from a listed address' {
        Get-UdpVersion | Should -Be '2.0'
        $null = Stop-AppRollout split -Node $node -Confirm:$false
        Get-UdpVersion | Should -Be '1.0'
        (Get-Served 7471) + (Get-Served 7472) | Select-Object -Unique | Should -Be '1.0'
    }
}

Describe 'A release that responds with 401' -Tag Integration {
    BeforeAll {
        function Get-Status {
            $requests = '-o /dev/null http://127.0.0.1:7472/shop ' * 60
            -split (Invoke-TestNode 0 "curl -sS -m 20 -w '%{http_code} ' $requests") | Select-Object -Unique
        }

        $visiting = @{ Node = $node; Gate = { $null = Get-Status }; ApprovalTimeoutSec = 0 }
    }

    It 'loses its clients when the rollout pauses' {
        Get-Status | Should -Be 200

        { Invoke-AppUpgrade $new @visiting -ObserveSec 1 -SampleTimeoutSec 1 -RequireApproval } |
            Should -Throw '*are back on 1.0*got 401*' -ErrorId 'RolloutPaused,*'

        Get-Status | Should -Be 200
        Get-UdpVersion | Should -Be '1.0'
        Get-Served 7471 | Select-Object -Unique | Should -Be '1.0'
    }

    It 'gets them back with an approval, and keeps them in a planned pause' {
        { Approve-AppRollout split @visiting } | Should -Throw '*2.0 keeps its clients*Wait for approval*'

        Get-Status | Should -Be 401
        Get-Served 7471 | Select-Object -Unique | Should -Be '2.0'
    }
}
