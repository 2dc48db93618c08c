# The redis recipe takes over from a release that was made without it, and hands the data back.

BeforeAll {
    Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
    Import-Module (Join-Path $PSScriptRoot '../../../scripts/cutover/VersionManager.Cutover.psm1')
    Import-TestedModule
    $fleet = Get-TestFleet
    $address = $fleet.Hosts[0].Address

    function Get-Digest { Invoke-DemoPython cutover.redis.digest "redis://${address}:6390" }
}

Describe 'A Redis release without the recipe' -Tag Recipes {
    It 'is upgraded and rolled back with all its data' {
        $files = @{ 'redis.conf' = "port 6390`nbind 0.0.0.0`nprotected-mode no`ndir /var/lib/cache`n" }
        $plain = @{ Start = '/usr/bin/redis-server', 'redis.conf'; Port = 'tcp/6390'; State = '/var/lib/cache' }
        $recipe = @{ Recipe = 'redis'; Port = 'tcp/6390'; Environment = @{ REDIS_BIN = Get-ProgramFolder redis 2.0 } }
        Publish-TestVersion (New-TestRelease adopted-redis 1.0 $files $plain) adopted-redis 1.0
        Invoke-DemoPython cutover.redis.sample "redis://${address}:6390" 1
        $before = Get-Digest

        Publish-TestVersion (New-TestRelease adopted-redis 2.0 $files $recipe) adopted-redis 2.0

        redis-cli -h $address -p 6390 CONFIG GET dir | Should -Contain /var/lib/redis-data
        Get-Digest | Should -Be $before
        'DEL sample:empty', 'RPUSH sample:list:3 new' | redis-cli -h $address -p 6390 | Should -Be 1, 4
        $changed = Get-Digest

        $null = Undo-AppUpgrade adopted-redis 2.0 -Node $fleet.Nodes -Force

        redis-cli -h $address -p 6390 CONFIG GET dir | Should -Contain /var/lib/cache
        Get-Digest | Should -Be $changed
    }
}
