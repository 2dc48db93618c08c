# Who reaches an imported server, whose clients the host accepts. These are steps of RedisHost.Tests.ps1.

Context 'without a password, behind an input rule' {
    BeforeAll {
        $socket = '/run/redis-walled/server.sock'
        $config = 'bind * ::*', 'protected-mode no', "unixsocket $socket", 'appendonly yes'
        $walled = Start-HostServer walled 6429 $config
        $overSocket = @{ Port = 6429; Login = "-s $socket" }
        $null = Invoke-Host $Machine "nft 'add table inet wall
            add chain inet wall input { type filter hook input priority 0; }
            add rule inet wall input iifname != lo tcp dport 6429-6430 reject with tcp reset'"

        function Test-Reachable([int] $Port = 6429) { (timeout 60 redis-cli -h $Machine.Address -p $Port PING 2>&1) -eq 'PONG' }

        function Assert-Unchanged {
            Test-Reachable | Should -BeFalse
            Invoke-Host $Machine 'ss -Hltne sport = :6429 | grep -c "uid:$(id -u redis) "' | Should -Be 2
            $ask = '127.0.0.1', '::1', $Machine.Address | ForEach-Object { "timeout 60 redis-cli -h $_ -p 6429 CLIENT INFO" }
            (Invoke-Host $Machine ($ask -join ';')) -match ' addr=' -replace '.* addr=(\S+):\d+ .*', '$1' |
                Should -Be 127.0.0.1, '[::1]', $Machine.Address
            Invoke-Host $Machine "runuser -u www-data -- redis-cli -s $socket PING 2>&1 || :" |
                Should -BeLike '*Permission denied'
            # Only the unit's UMask has opened the socket to its group.
            Invoke-Host $Machine "runuser -u www-data -G redis -- redis-cli -s $socket PING" | Should -Be PONG
        }

        function Get-Agent([version] $Version) { (Get-VmGuest walled $Version -Node $Node).Pid }
    }

    It 'keeps its firewall and the addresses of its clients, and its socket refuses nobody' {
        Assert-Unchanged

        Invoke-UnderLocalWriter $overSocket {
            Import-Server $walled | Should -Not -BeLike '*firewall*'
            Assert-Unchanged
            Restart-AppVersion walled -ObserveSec 0 @On 6>$null
            Publish-Successor $walled
            Switch-Server walled 2.0
        }

        Assert-Unchanged
        Invoke-Host $Machine "grep walled/server /proc/mounts || :; ls -A $(Split-Path $socket)" | Should -Be server.sock
    }

    It "admits only root at its guests' private addresses" {
        foreach ($guest in Get-VmGuest walled -Node $Node) {
            $ping = "redis-cli -h $($guest.PrivateAddress) -p 6429 PING"
            Invoke-Host $Machine "timeout 60 $ping; runuser -u www-data -- timeout 0.5 $ping || echo closed" |
                Should -Be PONG, closed
        }
    }

    It 'serves while the daemon is dead, and the next daemon keeps the listeners' {
        $listeners = "ss -Hltne sport = :6429 | grep -o 'ino:[0-9]*' | sort"
        $before = Invoke-Host $Machine $listeners

        Invoke-UnderLocalWriter $walled {
            Invoke-Host $Machine 'systemctl kill --kill-whom main -s KILL vmproxy; systemctl stop vmproxy'
            try { Assert-Unchanged } finally { Invoke-Host $Machine 'systemctl start vmproxy' }
            Wait-Until { Get-AppTraffic walled -Node $Node -ErrorAction Ignore } -Because 'the daemon is back'
        }

        Invoke-Host $Machine $listeners | Should -Be $before
    }

    It 'makes clients wait while its guest is replaced after the death of the agent' {
        $ask = "timeout 120 redis-cli -s $socket PING & timeout 120 redis-cli -p 6429 PING; wait"

        Invoke-Host $Machine "kill -KILL $(Get-Agent 2.0); $ask" | Should -Be PONG, PONG
    }

    It 'follows a change of its addresses at run time' {
        $null = Send-Local $overSocket 'CONFIG SET bind 127.0.0.1'

        Wait-Until { (Invoke-Host $Machine 'ss -Hltn sport = :6429') -match '127.0.0.1:6429' } -Because 'the host follows'

        Invoke-Host $Machine 'ss -Hltn sport = :6429' | Should -Not -Match '0.0.0.0:6429'
        Send-Local $walled PING | Should -Be PONG
    }

    It 'gives no client to another program that has taken one of its addresses' {
        $null = Invoke-Host $Machine 'systemd-run --unit other -p Type=notify --uid nobody redis-server --bind 127.0.0.2 \
            --port 6429 --save "" --supervised systemd'
        $null = Send-Local $overSocket 'CONFIG SET bind "127.0.0.1 127.0.0.2"', 'SET owner walled'
        Wait-Until { (Test-VmNode -Node $Node).Detail -like '*cannot listen at 127.0.0.2:6429*' } -Because 'it warns'

        Invoke-Host $Machine 'timeout 120 redis-cli -h 127.0.0.2 -p 6429 GET owner &
            timeout 60 sh -c "until ss -Htn state syn-sent dport = :6429 | grep -q .; do sleep 0.05; done"
            systemctl stop other; wait' | Should -Be walled
    }

    Context 'and without a recipe, so that its clients are forwarded' {
        BeforeAll {
            $plain = Start-HostServer plain 6430 'bind *', 'protected-mode no'
            $start = '/usr/bin/redis-server', '/etc/redis/redis-plain.conf', '--daemonize', 'no'
            $folder = New-Item -ItemType Directory "$TestDrive/plain"
            $null = New-AppRelease $folder plain 1.0 $start -User redis -Port tcp/6430 -State $plain.Data -LoopbackClients `
                -StopTimeoutSec 600
            $import = @{ Path = $folder; Unit = $plain.Unit }
        }

        It 'stays closed after an import that needs no option' {
            $null = Import-AppVersion @import @On 6>$null

            Test-Reachable 6430 | Should -BeFalse
            Send-Local $plain PING | Should -Be PONG
            (Test-VmNode -Node $Node).Detail | Should -Not -BeLike '*bypass*'
        }

        It 'is reached once an input rule admits the client' {
            $null = Invoke-Host $Machine "nft insert rule inet wall input ip daddr $($Machine.Address) tcp dport 6430 accept"

            Test-Reachable 6430 | Should -BeTrue
        }
    }
}

Context 'with a bind that CONFIG REWRITE has narrowed' {
    It 'keeps that bind in an export' {
        $server = Start-HostServer narrowed 6431 'bind *', 'protected-mode no'
        $null = Import-Server $server
        Send-Local $server 'CONFIG SET bind 127.0.0.1', 'CONFIG REWRITE' | Should -Be OK, OK
        Wait-Until { (Invoke-Host $Machine 'ss -Hltn sport = :6431') -like '*127.0.0.1:6431*' } `
            -Because "the host's listener has followed the server's"

        $null = Export-AppVersion narrowed @On 6>$null

        Send-Local $server 'CONFIG GET bind' | Should -Be bind, 127.0.0.1
    }
}
