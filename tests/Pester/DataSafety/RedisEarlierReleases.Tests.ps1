# A release with the redis recipe of 0.2.0, or without the recipe, is the source of an upgrade and the target of its rollback.
# The tests of a block build on each other.

BeforeAll {
    . "$PSScriptRoot/RedisNode.ps1"
    Start-RedisNode
}

AfterAll { Stop-RedisNode }

Describe 'A Redis release of 0.2.0' -Tag DataSafety {
    BeforeAll {
        $app = New-RedisApplication
        $earlier = (Expand-ReleasedRecipe redis "$TestDrive/$($app.Name)-1.0") + @{ Recipe = $null }
        $earlier.Remove('Port')
        Publish-Cache $app 1.0 'user app on >old ~* +get' $earlier
        $null = Send-Cache $app 'SET key old', 'CONFIG SET notify-keyspace-events Ex', 'ACL SETUSER app resetpass >new'
        Publish-Cache $app 2.0 'user app on >old ~* +get', 'proto-max-bulk-len 8mb'

        function Wait-ReadOnly {
            $null = Wait-Until { Send-RedisGuest $app 1.0 ROLE } -Is { $_ -contains 'slave' } -Because 'the cleanup locks 1.0'
            Send-RedisGuest $app 1.0 'SET stray 1' | Should -BeLike 'READONLY*'
        }
    }

    It 'hands over its changes, and then takes no writes' {
        $null = Switch-Cache $app 2.0
        Restart-Cache $app 2.0

        Send-Cache $app 'CONFIG GET notify-keyspace-events', 'AUTH app new', 'GET key' | Select-Object -Skip 1 |
            Should -Be xE, OK, old
        Wait-ReadOnly
    }

    It 'keeps its data when a logical copy breaks off' {
        $null = Send-Cache $app (@('SET key new') + (1..300 | ForEach-Object { "SET key$_ 1" }))
        Set-RedisCopy $app logical
        # The target rejects this value in the middle of the snapshot.
        $null = Send-Cache $app 'SETRANGE large 2000000 x'
        $null = Send-RedisGuest $app 1.0 'CONFIG SET proto-max-bulk-len 1mb'

        { Switch-Cache $app 1.0 } | Should -Throw '*reverse hook*'

        Wait-ReadOnly
        Send-RedisGuest $app 1.0 'GET key', DBSIZE | Should -Be old, 1
    }

    It 'gets the data back, and takes writes again' {
        $null = Send-Cache $app 'DEL large'

        $null = Switch-Cache $app 1.0

        Send-Cache $app 'GET key', DBSIZE, 'SET key newer' | Should -Be new, 301, OK
    }

    It 'takes writes when it is activated without a copy' {
        Set-RedisCopy $app auto
        $null = Switch-Cache $app 2.0
        Wait-ReadOnly

        $null = Switch-Cache $app 1.0 @{ SkipMigration = $true; AcceptDataLoss = $true }

        Send-Cache $app 'GET key', 'SET key last' | Should -Be newer, OK
    }
}

Describe 'A Redis release without the recipe' -Tag DataSafety {
    It 'is upgraded and rolled back with all its data' {
        $app = New-RedisApplication
        $url = "redis://$($Machine.Address):$($app.Port)"
        $config = 'bind 0.0.0.0', 'protected-mode no', 'dir /var/lib/cache'
        $plain = @{ Start = '/usr/bin/redis-server', 'redis.conf'; State = '/var/lib/cache' }
        Publish-Cache $app 1.0 $config ($plain + @{ Recipe = $null; MigrationStart = $null })
        Wait-Until { (Send-Cache $app PING 2>$null) -eq 'PONG' } -TimeoutSeconds 120 -Because 'the server starts'
        Invoke-DemoPython cutover.redis.sample $url 1
        $before = Invoke-DemoPython cutover.redis.digest $url
        Publish-Cache $app 2.0 $config @{ MaxPause = '0:01:00' }

        $null = Switch-Cache $app 2.0

        Send-Cache $app 'CONFIG GET dir' | Should -Contain /var/lib/redis-data
        Invoke-DemoPython cutover.redis.digest $url | Should -Be $before
        Send-Cache $app 'DEL sample:empty', 'RPUSH sample:list:3 new' | Should -Be 1, 4
        $changed = Invoke-DemoPython cutover.redis.digest $url

        $null = Undo-AppUpgrade $app.Name 2.0 -Node $Node -Force -ErrorAction Stop 3>$null 6>$null

        Send-Cache $app 'CONFIG GET dir' | Should -Contain /var/lib/cache
        Invoke-DemoPython cutover.redis.digest $url | Should -Be $changed
    }
}
