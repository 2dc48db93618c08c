# A release with the redis recipe of 0.2.0 is the source of an upgrade, and the target of its rollback. The tests build on each
# other.

BeforeAll {
    . "$PSScriptRoot/../DataSafety/RedisNode.ps1"
    Start-RedisNode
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

AfterAll { Stop-RedisNode }

Describe 'A Redis release of 0.2.0' -Tag DataSafety {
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
