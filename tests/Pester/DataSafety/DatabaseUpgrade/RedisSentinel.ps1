# A primary and a replica, each with a Sentinel.

BeforeAll {
    $machine = New-VmTestbed "sentinel-$PID" -Nodes 2 -Systemd -Temporary
    $null = $machine | Connect-VmNode
    $primary = $machine[0].Address
    $null = Invoke-Host $machine[1] "echo replicaof $primary 6379 >>/etc/redis/redis.conf"
    $null = Invoke-Host $machine "install -d -o redis -g redis -m 750 /var/lib/redis /var/log/redis; cd /etc/redis
        printf '%s\n' 'bind *' 'protected-mode no' 'repl-diskless-sync-delay 0' >>redis.conf
        printf '%s\n' 'sentinel monitor cache $primary 6379 2' 'sentinel down-after-milliseconds cache 60000' |
            install -o redis -g redis /dev/stdin sentinel.conf
        printf '%s\n' [Service] User=redis 'ExecStart=/usr/bin/redis-server /etc/redis/sentinel.conf --sentinel' \
            >/etc/systemd/system/sentinel.service
        systemctl start redis-server sentinel"
    Wait-Until { (Invoke-Host $machine[1] 'redis-cli INFO replication; redis-cli PUBSUB CHANNELS') -match
        'link_status:up|__sentinel__' |
            Select-Object -Skip 1 } -TimeoutSeconds 60 -Because 'the replica is in sync, and monitored'
    $writers = @{ tcp = 'redis-cli -e SADD written $1' }
    $reader = 'redis-cli SMEMBERS written'
}

AfterAll { Remove-VmTestbed "sentinel-$PID" }

It 'moves the servers and their Sentinels to Valkey, in their own units' {
    $null = Assert-Upgrade (Get-ProgramFolder redis 2.0)

    Invoke-Host $machine 'systemctl is-active redis-server sentinel' | Should -Be active, active, active, active
    (Invoke-Host $machine 'redis-cli INFO server; redis-cli -p 26379 INFO server') -like 'valkey_version:9*' | Should -HaveCount 4
    Invoke-Host $machine 'redis-cli -p 26379 SENTINEL GET-MASTER-ADDR-BY-NAME cache' | Should -Be $primary, 6379, $primary, 6379
    Invoke-Host $machine[0] 'redis-cli SET last 1'
    Wait-Until { Invoke-Host $machine[1] 'redis-cli GET last' } -TimeoutSeconds 60 -Because 'it replicates'
}
