# The redis recipe copies all data by both of its methods, also when it is interrupted.

BeforeDiscovery { $noValkey = -not (Get-Command micromamba -ErrorAction Ignore) }

BeforeAll { . "$PSScriptRoot/RedisServers.ps1" }

Describe 'The redis recipe, <Direction> from release <From> to <To>' -Tag DataSafety -ForEach @(
    @{ From = '1.0'; To = '2.0'; Direction = 'forward' }
    @{ From = '2.0'; To = '1.0'; Direction = 'reverse' }
    @{ From = '1.0'; To = '1.0'; Direction = 'reverse' }
    @{ From = '2.0'; To = '1.0'; Direction = 'forward' }
    @{ From = '1.0'; To = '3.0'; Direction = 'forward' }
    @{ From = '3.0'; To = '3.0'; Direction = 'forward' }
    @{ From = '3.0'; To = '1.0'; Direction = 'reverse' }
    @{ From = '3.0'; To = '2.0'; Direction = 'forward' }
) {
    BeforeEach {
        $source, $target = $From, $To | ForEach-Object { New-Server $_ 'appendfsync everysec' }
        $cutover = Start-Pair $source $target $Direction
        $null = Send-Command $source 'RPUSH list a', 'SET deleted 1'
    }

    AfterEach { Stop-Background }

    It 'replaces old data with every type, under writes' {
        Add-SampleData $source
        $null = Send-Command $target 'RPUSH list old', 'SELECT 7', 'SET old 1', 'ACL SETUSER revoked on', 'ACL SAVE',
            'FUNCTION LOAD "#!lua name=old\nredis.register_function(''old'', function() end)"'
        $writer = Start-Background /dev/null (@('redis-cli') + (Get-CliOption $source) + -split '-r 60000 -i 0.001 INCR counter')

        (Invoke-Phase $cutover check, precopy)[-1] | Should -Match '"lagBytes":\d+'
        Stop-Background $writer
        $null = Send-Command $source 'DEL deleted', 'SPOP sample:set:600 5', 'ACL SETUSER late on >x +get (~b* +set)',
            'XREADGROUP GROUP workers late COUNT 2 STREAMS sample:stream >', 'SELECT 3', 'MULTI', 'INCR a', 'INCR b', 'EXEC'
        $null = Invoke-Phase $cutover final

        Assert-Copied $cutover
        [int](Send-Command $target 'GET counter') | Should -BeGreaterThan 0
    }

    It 'survives a restart of the target, and a repeated final copy' {
        $null = Invoke-Phase $cutover precopy
        Start-Server $target
        $null = Send-Command $source 'RPUSH list b'

        $null = Invoke-Phase $cutover final, final

        Assert-Copied $cutover
    }

    It 'restores both configurations after an abort' {
        $source.Environment.VM_OUTCOME = $target.Environment.VM_OUTCOME = 'aborted'
        $null = Invoke-Script deactivate $target.Environment
        $before = $source, $target | ForEach-Object { Send-Command $_ 'CONFIG GET *' | Sort-Object }

        $null = Invoke-Phase $cutover precopy, precopy, cleanup, cleanup

        $source, $target | ForEach-Object { Send-Command $_ 'CONFIG GET *' | Sort-Object } | Should -Be $before
    }

    It 'copies between servers without an append-only file' {
        Set-Content "$($source.Folder)/redis.conf", "$($target.Folder)/redis.conf" 'appendonly no'
        Start-Server $source, $target
        @(Invoke-Phase $cutover check)[-1] | Should -BeLike '*includes a SAVE*'
        $null = Invoke-Phase $cutover precopy
        $null = Send-Command $source 'SET late 1'

        $null = Invoke-Phase $cutover final, cleanup

        Assert-Copied $cutover
        Get-Info $source aof_enabled | Should -Be 0
    }
}

Describe 'A Redis target that was left as a replica' -Tag DataSafety {
    BeforeEach {
        $cutover = Start-Pair (New-Server) (New-Server)
        $null = Invoke-Phase $cutover precopy
    }

    AfterEach { Stop-Background }

    It 'accepts writes once it is activated' {
        Stop-Background $cutover.Source.Process

        Invoke-Phase $cutover activate

        Send-Command $cutover.Target 'SET a 1' | Should -Be OK
    }

    It 'never becomes the primary of its own primary' {
        $back = @{ Source = $cutover.Target; Target = $cutover.Source; Direction = 'reverse' }

        { Invoke-Phase $back precopy } | Should -Throw '*is a replica*'

        Get-Info $cutover.Source role | Should -Be master
    }
}

Describe 'The logical copy from Valkey to Redis (needs micromamba)' -Tag DataSafety -Skip:$noValkey {
    BeforeEach {
        $source, $target = (New-Server 2.0), (New-Server 1.0)
        $cutover = Start-Pair $source $target reverse
        $null = Send-Command $source 'SET early 1 EX 25', 'SET plain 1'
        $null = Invoke-Phase $cutover precopy
    }

    AfterEach { Stop-Background }

    It 'keeps keys whose TTL was extended before it ran out' {
        $null = Send-Command $source 'MULTI', 'SET lock 1 PX 20', 'PEXPIRE lock 900000 GT', 'SET kept 1 PX 20', 'INCR kept',
            'PERSIST kept', 'SET gone 1 PX 20', 'INCR gone', 'EXEC'
        Wait-Until { (Send-Command $source 'EXISTS gone') -eq '0' } -Because 'the first TTLs run out'

        $null = Invoke-Phase $cutover final

        Assert-Copied $cutover
        Send-Command $target 'MGET lock kept' | Should -Be 1, 2
        Get-Info $source aof_rewrites | Should -Be 1 -Because 'the final copy is incremental'
    }

    It 'keeps the expiry times of keys that moved or have binary names' {
        $null = Send-Command $source 'RENAME early renamed', 'COPY renamed copied DB 2', 'MOVE renamed 4',
            'SET "a\x00b\n" 1 EX 25', 'SET "a\x00c\n" 1 EX 25', 'SET "" 1 EX 25'

        $null = Invoke-Phase $cutover final

        Assert-Copied $cutover
        Get-Info $source aof_rewrites | Should -Be 1
    }

    It 'reads every incremental file while a rewrite is running' {
        $null = Send-Command $source 'RPUSH list a', 'CONFIG SET rdb-key-save-delay 100000000', BGREWRITEAOF, 'RPUSH list b'

        $null = Invoke-Phase $cutover final

        Send-Command $target 'LRANGE list 0 -1' | Should -Be a, b
        Get-Info $source aof_rewrite_in_progress | Should -Be 1
    }

    It 'copies large values, and those that end where a buffer does' {
        $null = Send-Command $source (65533..65537 + 20MB | ForEach-Object { "SETRANGE a$_ $_ x", "APPEND b$_ `"\n\n`"" })

        $null = Invoke-Phase $cutover

        Assert-Copied $cutover
    }

    It 'stays exact after <_>' -ForEach 'SWAPDB 0 1', 'BGREWRITEAOF', 'SET plain 2 IFEQ 1', 'HGETDEL hash FIELDS 1 a' {
        $null = Send-Command $source 'HSET hash a 1 b 2', $_, 'INCR plain'

        $null = Invoke-Phase $cutover final

        Assert-Copied $cutover
    }

    It 'leaves a source that restarts with all its data after an abort' {
        Add-SampleData $source
        $expected = Get-Digest $source
        $source.Environment.VM_OUTCOME = 'aborted'

        $null = Invoke-Phase $cutover precopy, cleanup
        Wait-Until -Because 'the rewrite ends' { (Get-Info $source aof_rewrite_in_progress) -eq '0' }
        Start-Server $source

        Get-Digest $source | Should -Be $expected
    }

    It 'is not blocked by an earlier failed rewrite' {
        $obstacle = New-Item -ItemType Directory "$($target.Environment.VM_STATE)/appendonlydir/appendonly.aof.2.base.rdb"
        $null = Send-Command $target BGREWRITEAOF
        Wait-Until { (Get-Info $target aof_last_bgrewrite_status) -eq 'err' } -Because 'the rewrite fails'
        { Invoke-Phase $cutover precopy } | Should -Throw '*could not be rewritten*'
        Remove-Item $obstacle

        $null = Invoke-Phase $cutover

        Assert-Copied $cutover
    }

    It 'refuses hash-field TTLs in the phase <_>' -ForEach check, final {
        $null = Send-Command $source 'HSETEX hash EX 900 FIELDS 1 a 1'

        { Invoke-Phase $cutover $_ } | Should -Throw '*Database 0 has hash-field TTLs*"hash"*'
    }

    It 'refuses ACL rules that the target lacks in the phase <_>' -ForEach check, precopy {
        $null = Send-Command $source 'ACL SETUSER modern +hexpire'

        { Invoke-Phase $cutover $_ } | Should -Throw "*ACL user 'modern'*hexpire*"
    }
}

Describe 'The logical copy between Redis 8 and Valkey (needs micromamba)' -Tag DataSafety -Skip:$noValkey {
    AfterEach { Stop-Background }

    It 'keeps hash-field TTLs from release <From> to <To>' -ForEach @{ From = '3.0'; To = '2.0' }, @{ From = '2.0'; To = '3.0' } {
        $source, $target = (New-Server $From), (New-Server $To)
        $cutover = Start-Pair $source $target
        $null = Send-Command $source 'HSET h a 1 b 2 c 3 d 4 e 5', 'HEXPIRE h 25 FIELDS 1 a', 'HEXPIRE h 9000 FIELDS 1 b'
        $null = Invoke-Phase $cutover check, precopy
        $null = Send-Command $source 'MULTI', 'HPEXPIRE h 200 FIELDS 2 c d', 'HPERSIST h FIELDS 1 c', 'HINCRBYFLOAT h a 0.5',
            'HSETEX h EX 25 FIELDS 1 f 6', 'HGETEX h EX 25 FIELDS 1 e', 'RENAME h g', 'EXEC'
        Wait-Until { (Send-Command $source 'HEXISTS g d') -eq '0' } -Because 'the first TTL runs out'

        $null = Invoke-Phase $cutover final

        Start-Server $target
        $read = 'HMGET g a b c d e f', 'HPEXPIRETIME g FIELDS 6 a b c d e f'
        Send-Command $target $read | Should -Be (Send-Command $source $read)
        Send-Command $target 'HMGET g b c' | Should -Be 2, 3
        Get-Info $source aof_rewrites | Should -BeLessOrEqual 1 -Because 'the final copy is incremental'
    }

    It 'does not revive an expired field, and follows a condition after the fields' {
        $source, $target = (New-Server 3.0 'enable-debug-command yes'), (New-Server 2.0)
        $cutover = Start-Pair $source $target
        $null = Send-Command $source 'DEBUG SET-ACTIVE-EXPIRE 0', 'HSET h a 1 b 2 c 3', 'HEXPIRE h 25 FIELDS 2 b c'
        $null = Invoke-Phase $cutover precopy
        $null = Send-Command $source 'HPEXPIRE h 5 FIELDS 1 a', 'DEBUG SLEEP 0.02', 'HPERSIST h FIELDS 2 a b',
            'HEXPIRE h 9000 FIELDS 1 c GT'

        $null = Invoke-Phase $cutover final

        Send-Command $target 'HPEXPIRETIME h FIELDS 3 a b c' |
            Should -Be @(-2, -1, (Send-Command $source 'HPEXPIRETIME h FIELDS 1 c'))
    }

    It 'keeps the lag of a trimmed stream, in a target that hides FLUSHALL' {
        $source, $target = (New-Server 2.0), (New-Server 3.0 'rename-command FLUSHALL ""')
        $cutover = Start-Pair $source $target
        $null = Send-Command $target 'SELECT 3', 'SET old 1'
        $null = Send-Command $source ((1..100 -replace '.+', 'XADD s $0 a 1') + 'XGROUP CREATE s g 0',
            'XREADGROUP GROUP g c COUNT 95 NOACK STREAMS s >', 'XTRIM s MAXLEN 10')
        $null = Invoke-Phase $cutover check, precopy
        $null = Send-Command $source 'XADD s MAXLEN ~ 50 LIMIT 1000 101 limit 1'

        $null = Invoke-Phase $cutover final

        Assert-Copied $cutover
        "$(Send-Command $target 'XINFO GROUPS s')" | Should -BeLike '*entries-read 95 lag 6'
        Get-Info $source aof_rewrites | Should -Be 1
    }

    It 'refuses a target that would skip transactions at its restart' {
        $source, $target = '3.0', '2.0' | ForEach-Object { New-Server $_ 'user default on >a +ping' -Secret a }
        $source.Environment.REDIS_USER = $target.Environment.REDIS_USER = 'admin'

        { Invoke-Phase (Start-Pair $source $target) check } | Should -Throw '*would lose the writes of transactions*'
    }

    It 'names a key that would crash the rewrite, in the phase <_>' -ForEach check, precopy {
        $cutover = Start-Pair (New-Server 3.0) (New-Server 2.0)
        Send-Command $cutover.Source 'SELECT 2', 'VADD "near\x1b" VALUES 2 1 2 a' | Should -Be OK, 1

        { Invoke-Phase $cutover $_ } | Should -Throw '*"near\x1b" in database 2 has the type vectorset*'

        Get-Info $cutover.Source aof_last_bgrewrite_status | Should -Be ok
    }
}
