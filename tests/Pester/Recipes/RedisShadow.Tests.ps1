# The redis recipe's hooks in a shadow: they find lost keys under heavy writes, and restore the source without their files.

BeforeDiscovery { $noValkey = -not (Get-Command micromamba -ErrorAction Ignore) }

BeforeAll {
    . "$PSScriptRoot/RedisServers.ps1"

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

Describe 'A Redis shadow, <Method>' -Tag Recipes -ForEach @(
    @{ Method = 'by replication'; From = '1.0'; To = '2.0'; Skip = $false }
    @{ Method = 'by a logical copy (needs micromamba)'; From = '2.0'; To = '1.0'; Skip = $noValkey }
) {
    BeforeEach {
        $cutover = Start-ShadowPair $From $To 'appendfsync everysec', 'repl-diskless-sync-delay 0'
        $source, $target = $cutover['Source', 'Target']
        Invoke-DemoPython cutover.redis.sample (Get-Url $source) 1
    }

    AfterEach { Stop-Background }

    It 'accepts a correct copy while keys come and go' -Skip:$Skip {
        $writer = Start-Writer $source $churn
        $target.Environment.VM_SHADOW_READY = 1

        $null = Invoke-Phase $cutover check, precopy, final, activate, cleanup

        $writer.HasExited | Should -BeFalse
        [int](Send-Command $target 'GET n') | Should -BeGreaterThan 0
        Get-Info $target role | Should -Be master
        $digests = $source, $target | ForEach-Object { "$(Invoke-DemoPython cutover.redis.digest (Get-Url $_) sample:)" }
        $digests[1] | Should -Be $digests[0]
    }

    It 'finds a single lost key while keys come and go' -Skip:$Skip {
        $null = Send-Command $source 'SELECT 15', 'SET "lost \x00\n" 1 EX 9000'
        $null = Start-Writer $source $churn
        # Deletes the key in the target as soon as it arrives.
        $delete = "redis.call('SELECT', 15); return redis.call('DEL', 'lost \0\n')"
        $null = Start-Background /dev/null (@('redis-cli') + (Get-CliOption $target) + '-r', -1, 'EVAL', $delete, 0)

        { Invoke-Phase $cutover precopy } | Should -Throw '*differs from*db15 "lost \x00\n": missing*'
    }

    It 'finds keys that were lost after the pre-copy' -Skip:$Skip {
        $null = Invoke-Phase $cutover precopy
        $null = Send-Command $target 'DEL sample:empty'

        { Invoke-Phase $cutover final } | Should -Throw '*differs from*db0 "sample:empty": missing*'
    }
}

Describe 'A Redis shadow with a logical copy (needs micromamba)' -Tag Recipes -Skip:$noValkey {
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
