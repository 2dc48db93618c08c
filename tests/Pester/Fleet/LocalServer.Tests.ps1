# A Redis as Debian configures it: on loopback, in protected mode, without a password. Only its stop hook saves the keys.

BeforeAll {
    Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
    Import-TestedModule
    $fleet = Get-TestFleet
    $node, $address = $fleet.Nodes[0], $fleet.Hosts[0].Address
    $cli = 'timeout 20 redis-cli -p 6393'
}

Describe 'A server that listens only on loopback' -Tag Integration {
    BeforeAll {
        $release = New-TestRelease -Application local -Version 1.0 -With @{
            Start = '/bin/sh', '-c', 'exec redis-server --port 6393 --bind 127.0.0.1 --save "" --dir /var/lib/local'
            StopHook = '/bin/sh', '-c', 'sleep 1; redis-cli -p 6393 shutdown save'
            Port = 'tcp/6393'; State = '/var/lib/local'; LoopbackClients = $true; StartupTimeoutSec = 60
        }
        Publish-TestVersion -Path $release -Application local -Version 1.0 -Node $node
    }

    AfterAll { Stop-AppVersion -Node $node -Application local -Version 1.0 -DrainSec 0 -Force -Accept Access, Loss, WrongResult }

    It 'serves clients of <_> as 127.0.0.1' -ForEach '127.0.0.1', '::1', 'localhost' {
        Invoke-TestNode 0 "$cli -h $_ client info" | Should -BeLike '* addr=127.0.0.1:* laddr=127.0.0.1:6393 *'
    }

    It "refuses clients of the node's address on node <_>" -ForEach 0, 1 {
        Invoke-TestNode $_ "$cli -h $address ping 2>&1" -AllowFailure | Should -BeLike '*Connection refused*'
    }

    It 'gets its stop hook when the host shuts down, and starts again without a crash' {
        $null = Invoke-TestNode 0 "$cli set key value"
        Invoke-TestNode 0 'vmproxy stop-guests 2>&1' -AllowFailure | Should -BeLike '*The daemon runs*'

        try {
            $left = Invoke-TestNode 0 ('p=$(cat /run/vmproxy/vmproxy.pid); kill $p; ' +
                'while grep -qs . /proc/$p/cmdline; do sleep 0.05; done; ' +
                'vmproxy stop-guests >/dev/null && ls -A /run/vmproxy/guests')
        }
        finally { Restore-TestNode 0 }

        $left | Should -BeNullOrEmpty
        Invoke-TestNode 0 "timeout 60 sh -c 'until $cli get key 2>/dev/null; do sleep 0.1; done'" | Should -Be value
        (Get-AppHealth -Node $node -Application local).Restarts | Should -Be 0
    }
}
