# Redis servers as operators run them are imported and exported under systemd. The tests of a block build on each other.

BeforeAll {
    . "$PSScriptRoot/../Recipes/SystemdHost.ps1"
    Start-SystemdHost
    $tls = 'tls-cert-file /etc/redis/tls.crt', 'tls-key-file /etc/redis/tls.key', 'tls-auth-clients no'
    $null = Invoke-Host 'cd /etc/redis; openssl req -x509 -newkey ed25519 -nodes -subj /CN=cache -keyout tls.key -out tls.crt
        chown redis tls.key; install -d -o redis -g redis /var/lib/redis /var/log/redis; mkdir /var/lib/disk'

    # Starts an instance of Debian's template unit.
    function Start-Instance([string] $Name, [int] $Port, [string[]] $Config) {
        $lines = "port $Port", "dir /var/lib/redis/$Name", 'logfile ""', 'pidfile ""', 'repl-diskless-sync-delay 0' + $Config
        Set-Content "$($Machine.Folder)/tmp/$Name.conf" (@(Get-Content /etc/redis/redis.conf) + $lines)
        $null = Invoke-Host "install -d -o redis -g redis -m 750 /var/lib/redis/$Name
            install -o redis -g redis -m 640 /tmp/$Name.conf /etc/redis/redis-$Name.conf; systemctl start redis-server@$Name"
    }

    function Import-Instance([string] $Name) { Import-Unit $Name redis "redis-server@$Name" }
}

AfterAll { Stop-SystemdHost }

Describe 'A primary with a replica, bound to the only address of its host' -Tag DataSafety {
    BeforeAll {
        Start-Instance primary 6401 "bind $($Machine.Address)", 'protected-mode no', 'min-replicas-to-write 1'
        Start-Instance replica 6402 "replicaof $($Machine.Address) 6401"

        function Assert-Serving([string] $Name) {
            Wait-Until { (redis-cli -h $Machine.Address -p 6401 RPUSH written $Name) -match '^\d+$' } -TimeoutSeconds 60 `
                -Because 'the replica is connected'
            Wait-Until { $Name -in (Invoke-Host 'redis-cli -p 6402 LRANGE written 0 -1') } -Because 'the replica has the write'
            redis-cli -h $Machine.Address -p 6401 CONFIG GET min-replicas-to-write | Should -Be min-replicas-to-write, 1
        }
    }

    It 'is imported, restarted and exported, and its replica follows' {
        Assert-Serving first
        Import-Instance primary | Should -BeLike '*Purging the package redis-tools*Replicas reconnect*'
        Assert-Serving imported
        $null = Restart-AppVersion primary -ObserveSec 0 @On 6>$null
        Assert-Serving restarted
        $null = Export-AppVersion primary @On 6>$null
        Assert-Serving exported

        redis-cli -h $Machine.Address -p 6401 LRANGE written 0 -1 | Should -Be first, imported, restarted, exported
        Invoke-Host 'ss -Hltn sport = :6401' | Should -BeLike "*$($Machine.Address):6401*"
    }

    It 'is refused once a Sentinel of another user monitors it' {
        $null = Invoke-Host "printf '%s\n' 'port 26401' 'sentinel monitor m $($Machine.Address) 6401 1' >/run/sentinel.conf
            systemd-run --unit sentinel redis-sentinel /run/sentinel.conf"
        Wait-Until { redis-cli -h $Machine.Address -p 6401 PUBSUB CHANNELS } -Because 'Sentinel subscribes'

        { Import-Unit watched redis redis-server@primary } | Should -Throw '*must run as redis*'
        { Import-Unit sentinel redis sentinel } | Should -Throw '*Name the server*'
    }
}

Describe 'A server with a TLS port beside its plain one' -Tag DataSafety {
    It 'keeps both through an import, an upgrade and an export' {
        Start-Instance secure 6404 ($tls + 'tls-port 6403', 'tls-replication yes', 'tls-ca-cert-file /etc/redis/tls.crt')
        $client = 'redis-cli --tls --cacert /etc/redis/tls.crt -p 6403'
        $null = Import-Instance secure
        Invoke-Host "$client RPUSH written imported" | Should -Be 1
        $null = Set-AppFolder secure Disk /var/lib/disk -Node $Node

        $null = Publish-Successor secure redis @{ User = 'redis'; Port = 'tcp/6404', 'tcp/6403' }
        Switch-Version secure 2.0
        Invoke-Host "$client RPUSH written upgraded" | Should -Be 2
        $null = Export-AppVersion secure @On 6>$null

        Invoke-Host "$client LRANGE written 0 -1; redis-cli -p 6404 CONFIG GET tls-replication" |
            Should -Be imported, upgraded, tls-replication, yes
    }
}

Describe 'A server with only a TLS port, which requires client certificates since a change at run time' -Tag DataSafety {
    It 'is imported, switched in both directions and exported' {
        $null = Invoke-Host 'cd /etc/redis; openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=cache -keyout rsa.key -out rsa.crt
            chown redis rsa.key'
        Start-Instance onlytls 0 'tls-port 6406', 'tls-cert-file /etc/redis/rsa.crt', 'tls-key-file /etc/redis/rsa.key',
            'tls-ca-cert-file /etc/redis/rsa.crt', 'tls-auth-clients no', 'requirepass secret'
        $client = 'cd /etc/redis; REDISCLI_AUTH=secret redis-cli --tls --cacert rsa.crt --cert rsa.crt --key rsa.key -p 6406'
        Invoke-Host "$client CONFIG SET tls-auth-clients yes" | Should -Be OK
        $null = Import-Instance onlytls
        $null = Set-AppFolder onlytls Disk /var/lib/disk -Node $Node
        $null = Publish-Successor onlytls redis @{ User = 'redis'; Port = 'tcp/6406' }

        foreach ($version in '2.0', '1.0', '2.0') {
            $null = Invoke-Host "$client RPUSH written $version"
            Switch-Version onlytls $version
        }
        $null = Export-AppVersion onlytls @On 6>$null

        Invoke-Host "$client LRANGE written 0 -1; $client CONFIG GET port" | Should -Be '2.0', '1.0', '2.0', port, 0
        Invoke-Host "$client CONFIG GET tls-auth-clients" | Should -Be tls-auth-clients, yes
    }
}

Describe 'A later release without -User' -Tag DataSafety {
    It 'is named by the check, and keeps the data in both directions' {
        Start-Instance plain 6405
        $null = Import-Instance plain
        $null = Invoke-Host 'redis-cli -p 6405 RPUSH written imported'

        Publish-Successor plain redis @{ Port = 'tcp/6405' } | Should -BeLike '*-User redis*'
        Switch-Version plain 2.0
        $null = Invoke-Host 'redis-cli -p 6405 RPUSH written upgraded'
        Switch-Version plain 1.0
        $null = Restart-AppVersion plain -ObserveSec 0 @On 6>$null

        Invoke-Host 'redis-cli -p 6405 LRANGE written 0 -1' | Should -Be imported, upgraded
    }

    It 'does not return to a configuration with another folder, and gets a new unit after a purge' {
        $null = Invoke-Host 'echo dir /var/lib/redis >>/etc/redis/redis-plain.conf'
        { Export-AppVersion plain @On 6>$null } | Should -Throw '*Restore these lines: dir /var/lib/redis/plain*'

        $null = Invoke-Host 'rm /etc/redis/redis-plain.conf'
        $null = Export-AppVersion plain @On 6>$null

        Invoke-Host 'systemctl is-active plain-1.0; redis-cli -p 6405 LRANGE written 0 -1' | Should -Be active, imported, upgraded
    }
}

Describe 'The import of a Redis' -Tag DataSafety {
    It 'is refused if only its folder keeps other users from its socket' {
        Start-Instance closed 6408 'unixsocket /var/lib/redis/closed/s', 'unixsocketperm 777'

        { Import-Instance closed } | Should -Throw '*keeps other users from*'

        Invoke-Host 'systemctl is-active redis-server@closed' | Should -Be active
    }
}
