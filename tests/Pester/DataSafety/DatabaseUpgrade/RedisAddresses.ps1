# A Redis that names its addresses, and whose unit cannot run another program, so that the upgrade writes a new service.

BeforeAll {
    $machine = New-VmTestbed "listed-$PID" -Nodes 1 -Systemd -Temporary
    $null = $machine | Connect-VmNode
    $null = Invoke-Host $machine "install -d -o redis -g redis -m 750 /var/lib/redis /var/log/redis
        printf '%s\n' 'requirepass secret' 'bind 127.0.0.1 $($machine.Address)' >>/etc/redis/redis.conf
        cd /etc/systemd/system; mkdir redis-server.service.d
        printf '%s\n' [Service] ExecStart= 'ExecStart=/bin/sh -c `"exec redis-server /etc/redis/redis.conf --daemonize no`"' \
            Type=simple NoExecPaths= ExecPaths= >redis-server.service.d/site.conf
        systemctl daemon-reload; systemctl enable --quiet --now redis-server
        timeout 120 sh -c 'until redis-cli PING >/dev/null 2>&1; do sleep 0.1; done'"
    $client = 'redis-cli -e --no-auth-warning -a secret'
    $writers = @{ tcp = "$client SADD written `$1" }
    $reader = "$client SMEMBERS written"

    function Get-Listener { (Invoke-Host $machine 'ss -Hltn sport = :6379').ForEach({ (-split $_)[3] }) | Sort-Object }
}

AfterAll { Remove-VmTestbed "listed-$PID" }

It 'gives the new service the same addresses' {
    $before = Get-Listener
    $before | Should -HaveCount 2

    $result = (Assert-Upgrade (Get-ProgramFolder redis 2.0)).Output[0]

    $result.Unit | Should -BeLike 'db-*'
    Get-Listener | Should -Be $before
}
