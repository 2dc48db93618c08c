# A Redis that is too large for a quick restart is imported and exported by replication. Uses the caller's $persistence.

BeforeAll {
    $testbed = "replicated-$PID"
    $machine = New-VmTestbed $testbed -Nodes 1 -Systemd -Temporary
    $null = $machine | Connect-VmNode
    $valkey = Get-ProgramFolder redis 2.0
    $client = 'redis-cli -e --no-auth-warning -a secret'
    $null = Invoke-Host $machine "install -d -o redis -g redis -m 750 /var/lib/redis /var/log/redis
        printf '%s\n' 'requirepass secret' $persistence >>/etc/redis/redis.conf
        systemctl enable --quiet --now redis-server
        seq 300000 | sed 's/.*/SET key:& $('x' * 100) EX 100000/' | $client --pipe"
    $writers = @{ tcp = "$client SADD written `$1" }
    $reader = "$client SMEMBERS written"
    $listForeign = Add-ForeignFile /var/lib/redis
    $foreign = Invoke-Host $machine $listForeign
    $listSettings = "for name in bind port save appendonly dir masterauth 'repl-diskless-*' shutdown-on-sigterm; do
        $client CONFIG GET `"`$name`" | paste - -; done | sort; grep -E '^(port|bind) ' /etc/redis/redis.conf
        stat -c '%U %G %a' /var/lib/redis"
    $settings = Invoke-Host $machine $listSettings

    function Assert-Whole {
        Invoke-Host $machine "$client DBSIZE" | Should -Be 300001
        Invoke-Host $machine $listForeign | Should -Be $foreign
        Invoke-Host $machine $listSettings | Should -Be $settings
        Invoke-Host $machine 'ls -d /var/lib/redis.[a-z]* /var/lib/redis/control 2>/dev/null || :' | Should -BeNullOrEmpty
    }

    function Get-RunId { Invoke-Host $machine "$client INFO server | grep run_id" }

    # Runs a command on the host as soon as a condition holds.
    function Start-Fault([string] $When, [string] $Command) {
        Set-Content "$($machine.Folder)/tmp/fault.sh" "until $When; do sleep 0.01; done; $Command; touch /tmp/faulted"
        Invoke-Host $machine 'rm -f /tmp/faulted; setsid --fork timeout 300 bash /tmp/fault.sh >/dev/null 2>&1'
    }
}

AfterAll { Remove-VmTestbed $testbed }

It 'refuses a restart that is expected to outlast the limit' {
    $run = Invoke-Upgrade $valkey @{ MaxPause = '500ms'; Setting = @{ REDIS_COPY = 'logical' } }

    "$($run.Errors)" | Should -BeLike '*nothing was changed*restart is slow, because REDIS_COPY*-MaxPause*'
}

It 'keeps the same process if the import is cut off in the pause' {
    $before = Get-RunId
    Start-Fault '[ -d /var/lib/redis.incoming ] && ss -Hltn sport = :16379 | grep -q .' 'pkill -KILL -f "vmproxy serve"'

    $run = Invoke-UnderArrivals $writers $reader { Invoke-Upgrade $valkey }

    Invoke-Host $machine 'ls /tmp/faulted' | Should -Be /tmp/faulted
    "$($run.Errors)" | Should -BeLike '*import*failed, and the previous process serves*'
    Get-RunId | Should -Be $before
    Assert-Whole
}

It 'sends no password to another program that takes the spare port' {
    $before = Get-RunId
    Set-Content "$($machine.Folder)/tmp/listen.py" @'
import socket
server = socket.create_server(("127.0.0.1", 16379))
with open("/tmp/received", "wb", buffering=0) as received:
    while True:
        with server.accept()[0] as client:
            received.write(client.recv(1000))
'@
    Start-Fault '[ -d /var/lib/redis.incoming ]' 'systemd-run --unit listener python3 /tmp/listen.py'

    $run = Invoke-UnderArrivals $writers $reader { Invoke-Upgrade $valkey }

    Invoke-Host $machine 'systemctl stop listener; wc -c </tmp/received' | Should -Be 0
    "$($run.Errors)" | Should -BeLike '*import*failed, and the previous process serves*'
    Get-RunId | Should -Be $before
    Assert-Whole
}

It 'keeps the guest if the replica of the export is killed, and finishes in the next run' {
    Start-Fault '[ -d /var/lib/redis.replaced ] && ss -Hltn sport = :16379 | grep -q .' '
        while [ -d /var/lib/redis.replaced ]; do
        ss -Hltnp sport = :16379 | grep -oP "pid=\K[0-9]+" | xargs -r kill -KILL; sleep 0.05; done'

    $run = Invoke-UnderArrivals $writers $reader { Invoke-Upgrade $valkey }

    "$($run.Errors)" | Should -BeLike '*export*failed, and the previous process serves*'
    Invoke-Host $machine $listForeign | Should -Be $foreign
    $null = Assert-Upgrade $valkey
    Assert-Whole
}

It 'has every key after a reboot' -Skip:($persistence -like '*save ""*') {
    Invoke-Host $machine 'systemctl restart redis-server'
    Restart-Host $testbed
    Wait-Until { (Invoke-Host $machine "$client PING 2>&1 || :") -eq 'PONG' } -TimeoutSeconds 60 -Because 'it has loaded its data'

    Assert-Whole
}

It 'goes back without a restart of the server' {
    $run = Assert-Upgrade 7

    "$($run.Lines)" | Should -BeLike '*Move redis-server.service under the daemon*Move 7.0.* to a service*'
    # Only a server that has been promoted has a former replication id.
    Invoke-Host $machine "$client INFO replication | grep ^master_replid2" | Should -Not -BeLike '*:00000000*'
    Assert-Whole
    if ($persistence -like '*save ""*') { Invoke-Host $machine 'ls /var/lib/redis' | Should -Not -Contain dump.rdb }
}
