# What the redis recipe's verifier reports about unusual data and servers, and in a shadow, whose source keeps its clients.

BeforeDiscovery { $noValkey = -not (Get-Command micromamba -ErrorAction Ignore) }

BeforeAll {
    . "$PSScriptRoot/RedisServers.ps1"

    function Start-Copy([version] $From, [version] $To, [string[]] $Config = @()) {
        $source, $target = $From, $To | ForEach-Object { New-Server $_ ($Config + 'appendfsync everysec') }
        Start-Pair $source $target
    }

    function Get-Evidence([hashtable] $Cutover, [string[]] $Phase = 'final', [int] $Limit = 60000) {
        (@(Invoke-Phase $Cutover $Phase $Limit) -like '{"verification"*' | Select-Object -Last 1 | ConvertFrom-Json).verification
    }

    function Send-Planting([hashtable] $Cutover, [string[]] $Command) {
        $unlock = 'ACL SETUSER planter on nopass ~* +@all', 'AUTH planter x', 'CONFIG SET replica-read-only no'
        $responses = Send-Command $Cutover.Target ($unlock + $Command + 'CONFIG SET replica-read-only yes', 'ACL DELUSER planter')
        @($responses) -match '^(ERR|NO[A-Z]+|READONLY)' | Should -BeNullOrEmpty
    }

    function Get-Fill([string] $Command, [int] $Count) { "EVAL `"for i = 1, $Count do redis.call($Command) end`" 0" }

    function Start-ShadowPair([version] $From, [version] $To, [string[]] $Config = 'appendfsync everysec') {
        $target = New-Server $To 'appendfsync everysec', 'replica-read-only no'
        $target.Environment += @{ VM_SHADOW = 1; VM_OUTCOME = 'aborted' }
        Start-Pair (New-Server $From $Config) $target
    }

    # Starts a client that repeats a command thousands of times a second, and exits if it is disconnected.
    function Start-Writer([hashtable] $Server, [string[]] $Command) {
        Start-Background /dev/null (@('redis-cli') + (Get-CliOption $Server) + '-e', '-r', -1, '-i', 0.0002 + $Command)
    }

    $toggle = "local k = 'k' .. redis.call('INCR', 'n') % 101; if redis.call('DEL', k) == 0 then redis.call('SET', k, 1) end"
    $churn = 'EVAL', $toggle, 0
}

Describe 'The verifier of the redis recipe' -Tag DataSafety {
    AfterEach { Stop-Background }

    It 'repairs a function, and finds the changes that tracking does not report' {
        $cutover = Start-Copy 1.0 2.0
        Add-SampleData $cutover.Source
        $null = Invoke-Phase $cutover precopy
        Send-Planting $cutover 'FUNCTION FLUSH', 'XACK sample:stream workers 4-1', 'XGROUP DESTROY sample:empty-stream workers'

        (Get-Evidence $cutover).repaired | Should -HaveCount 3

        Assert-Copied $cutover
    }

    It 'compares all keys again after <_> in the target' -ForEach 'SWAPDB 0 1', FLUSHALL {
        $cutover = Start-Copy 1.0 2.0
        $null = Send-Command $cutover.Source 'SET a 1 EX 9000'
        $null = Invoke-Phase $cutover precopy
        Send-Planting $cutover $_

        (Get-Evidence $cutover).repaired | Should -Contain 'db0 "a": missing'

        Assert-Copied $cutover
    }

    It 'reads in the pause only what has changed' {
        $cutover = Start-Copy 1.0 2.0
        $null = Send-Command $cutover.Source (Get-Fill "'SET', i, i" 5000)
        $null = Invoke-Phase $cutover precopy
        $null = Send-Command $cutover.Source 'SET 7 changed'
        $before = [int](Get-Info $cutover.Source keyspace_hits)

        (Get-Evidence $cutover).items | Should -Be 5000

        [int](Get-Info $cutover.Source keyspace_hits) - $before | Should -BeIn (1..10)
    }

    It 'names a busy key that is too large for the pause' {
        $cutover = Start-Copy 1.0 2.0
        $null = Send-Command $cutover.Source (Get-Fill "'RPUSH', 'queue', i" 150000), 'SET other 1'
        $null = Invoke-Phase $cutover precopy
        $null = Send-Command $cutover.Source 'RPUSH queue last'

        $evidence = Get-Evidence $cutover -Limit 5000

        $evidence.notCompared | Should -BeLike 'db0 "queue": busy*'
        $evidence.coverage | Should -BeLessThan 0.5
    }

    It 'stops before the pause if a key is too large to repair, although clients write to it' {
        $cutover = Start-Copy 1.0 2.0
        $null = Send-Command $cutover.Source (Get-Fill "'HSET', 'h', i, i" 60000)
        $null = Invoke-Phase $cutover precopy
        Send-Planting $cutover 'HSET h 31234 x'
        $writes = -split '-r -1 -i 0.001 HINCRBY h n 1'
        $null = Start-Background /dev/null (@('redis-cli') + (Get-CliOption $cutover.Source) + $writes)

        { Invoke-Phase $cutover precopy } | Should -Throw '*db0 "h": element "31234"*'
    }

    It 'lists the keys that its user may not read' {
        $cutover = Start-Copy 1.0 2.0 'rename-command ZSCAN ""'
        $null = Send-Command $cutover.Source 'ZADD z 1 a', 'SET a 1'

        $evidence = Get-Evidence $cutover precopy, final

        $evidence.notCompared | Should -BeLike '1 keys, such as db0 "z": * refuses ZSCAN'
        $evidence.coverage | Should -Be 0.5
    }

    It 'does not mistake evictions for differences' {
        $cutover = Start-Copy 1.0 2.0 'maxmemory 8mb', 'maxmemory-policy allkeys-random'
        $fill = '-q', '-t', 'set', '-d', 1000, '-r', 1000000, '-n', 12000, '-P', 50
        $null = redis-benchmark -p $cutover.Source.Port -a $cutover.Source.Password @fill

        $evidence = Get-Evidence $cutover precopy, final

        "$($evidence.repaired)" | Should -BeNullOrEmpty
        [int](Get-Info $cutover.Source evicted_keys) | Should -BeGreaterThan 0
    }

    It 'keeps to REDIS_VERIFY_RATE_MB, and shows its progress' {
        $cutover = Start-Copy 1.0 2.0
        $cutover.Target.Environment.REDIS_VERIFY_RATE_MB = 1
        $null = Send-Command $cutover.Source 'SETRANGE a 3200000 x'

        $duration = Measure-Command { $output = Invoke-Phase $cutover precopy }

        $duration.TotalSeconds | Should -BeGreaterThan 3
        $output -like '*comparing the keys: *' | Should -Not -BeNullOrEmpty
    }

    It 'compares only the key counts with REDIS_VERIFY=off, and says so' {
        $cutover = Start-Copy 1.0 2.0
        $cutover.Target.Environment.REDIS_VERIFY = 'off'
        $null = Send-Command $cutover.Source 'SET a 1'
        "$(Invoke-Phase $cutover check, precopy)" | Should -BeLike '*warning: Only the key counts*'
        Send-Planting $cutover 'DEL a'

        { Invoke-Phase $cutover final } | Should -Throw '*key counts differ*'
    }
}

Describe 'The verifier with Redis 8 and Valkey (needs micromamba)' -Tag DataSafety -Skip:$noValkey {
    AfterEach { Stop-Background }

    It 'repairs the TTL of a field, and accepts fields that expire, from <From> to <To>' -ForEach @(
        @{ From = '3.0'; To = '2.0' }, @{ From = '2.0'; To = '3.0' }, @{ From = '3.0'; To = '3.0' }, @{ From = '2.0'; To = '2.0' }
    ) {
        $cutover = Start-Copy $From $To
        $null = Send-Command $cutover.Source 'HSETEX h EX 9000 FIELDS 2 a 1 b 2', 'SET s 1',
            (Get-Fill "'HSETEX', 'large', 'PX', 5 * i, 'FIELDS', 1, i, i" 2000),
            (Get-Fill "'HSETEX', 'small' .. i, 'PX', 5 * i, 'FIELDS', 1, i, i" 2000)
        $null = Invoke-Phase $cutover precopy
        Send-Planting $cutover 'HPERSIST h FIELDS 1 b'

        (Get-Evidence $cutover).repaired | Should -Be 'db0 "h": element "b"'

        $read = 'HPEXPIRETIME h FIELDS 2 a b'
        Send-Command $cutover.Target $read | Should -Be (Send-Command $cutover.Source $read)
    }

    It 'lists a type that it cannot read, and stops if such a key is missing' {
        $cutover = Start-Copy 3.0 3.0
        $null = Send-Command $cutover.Source 'VADD near VALUES 2 1 2 a'
        (Get-Evidence $cutover precopy).notCompared | Should -BeLike '*"near"*vectorset*'
        Send-Planting $cutover 'DEL near'

        { Invoke-Phase $cutover final } | Should -Throw '*"near": missing*cannot be copied singly*'
    }

    It 'does not count as a use of the keys' {
        $cutover = Start-Copy 2.0 2.0 'maxmemory-policy allkeys-lfu', 'lfu-log-factor 0', 'lfu-decay-time 0'
        $null = Send-Command $cutover.Source 'SET a 1'
        $before = Send-Command $cutover.Source 'OBJECT FREQ a'

        (Get-Evidence $cutover precopy, final).items | Should -Be 1

        $cutover['Source', 'Target'] | ForEach-Object { Send-Command $_ 'OBJECT FREQ a' } | Should -Be $before, $before
    }
}

Describe 'A Redis shadow, <Method>' -Tag DataSafety -ForEach @(
    @{ Method = 'by replication'; From = '1.0'; To = '2.0'; Skip = $false }
    @{ Method = 'by a logical copy (needs micromamba)'; From = '2.0'; To = '1.0'; Skip = $noValkey }
) {
    BeforeEach {
        $cutover = Start-ShadowPair $From $To 'appendfsync everysec', 'repl-diskless-sync-delay 0'
        $source, $target = $cutover['Source', 'Target']
        Add-SampleData $source
    }

    AfterEach { Stop-Background }

    It 'accepts a correct copy while keys come and go' -Skip:$Skip {
        $writer = Start-Writer $source $churn
        $target.Environment.VM_SHADOW_READY = 1

        $null = Invoke-Phase $cutover check, precopy, final, activate, cleanup

        $writer.HasExited | Should -BeFalse
        [int](Send-Command $target 'GET n') | Should -BeGreaterThan 0
        Get-Info $target role | Should -Be master
        $digests = $source, $target | ForEach-Object { "$(Get-Digest $_ 'sample:')" }
        $digests[1] | Should -Be $digests[0]
    }

    It 'finds a single lost key while keys come and go' -Skip:$Skip {
        $null = Send-Command $source 'SELECT 15', 'SET "lost \x00\n" 1 EX 9000'
        $null = Start-Writer $source $churn
        # Deletes the key in the target as soon as it arrives. The rate limit keeps the verifier in database 0 meanwhile.
        $null = Send-Command $source 'SETRANGE ballast 2000000 x'
        $target.Environment.REDIS_VERIFY_RATE_MB = 1
        $delete = "redis.call('SELECT', 15); return redis.call('DEL', 'lost \0\n')"
        $null = Start-Background /dev/null (@('redis-cli') + (Get-CliOption $target) + '-r', -1, '-i', 0.005, 'EVAL', $delete, 0)

        { Invoke-Phase $cutover precopy } | Should -Throw '*differs from*db15 "lost \x00\n": missing*'
    }

    It 'finds keys that were lost after the pre-copy' -Skip:$Skip {
        $null = Invoke-Phase $cutover precopy
        $null = Send-Command $target 'DEL sample:empty'

        { Invoke-Phase $cutover final } | Should -Throw '*differs from*db0 "sample:empty": missing*'
    }
}

Describe 'A Redis shadow with a logical copy (needs micromamba)' -Tag DataSafety -Skip:$noValkey {
    AfterEach { Stop-Background }

    It 'restores a source with <_> after the shadow''s state is gone' -ForEach 'appendonly no', 'proc-title-template "a b"' {
        $cutover = Start-ShadowPair 2.0 1.0 $_
        $null = Send-Command $cutover.Source 'SET a 1'
        $before = Send-Command $cutover.Source 'CONFIG GET *' | Sort-Object
        $null = Invoke-Phase $cutover precopy, precopy
        Stop-Background $cutover.Target.Process
        Remove-Item "$($cutover.Target.Environment.VM_STATE)/*" -Recurse

        $null = Invoke-Phase $cutover cleanup, cleanup

        Send-Command $cutover.Source 'CONFIG GET *' | Sort-Object | Should -Be $before
    }

    It 'passes while clients use a command that cannot be replayed' {
        $cutover = Start-ShadowPair 2.0 1.0
        $null = Send-Command $cutover.Source 'SET a 1'
        $null = Start-Writer $cutover.Source SWAPDB, 1, 2

        $null = Invoke-Phase $cutover precopy, final

        Send-Command $cutover.Target 'GET a' | Should -Be 1
    }
}
