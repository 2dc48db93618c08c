# The redis recipe repairs a difference that is planted in the target, or stops the switch, and reports none without a planting.
# Clients write all the time. Twenty plantings share a switch, and each has a key of its own.

BeforeDiscovery {
    $first = [int]($env:VM_SEED ?? 1)
    $groups = $first..($first + [int]($env:VM_SEED_COUNT ?? 80) - 1) | Group-Object { [int][math]::Floor(($_ - 1) / 20) } |
        ForEach-Object { @{ Group = $_.Values[0]; Seeds = @($_.Group) } }
    $cleanSeeds = $first..($first + [int]($env:VM_SEED_COUNT ?? 2) - 1)
}

BeforeAll {
    . "$PSScriptRoot/RedisNode.ps1"
    Start-RedisNode
    $app = New-RedisApplication
    # Sends PLANT to the target, past what keeps clients from writing to it.
    $plant = '/bin/sh', '-ec', @"
[ `$VM_DIRECTION = forward ] && host=127.0.0.1 || host=`$VM_PREDECESSOR_ADDRESS
[ "`${PLANT:-none}" = none ] || echo "`$PLANT" | tr ';' '\n' | redis-cli -h `$host -p $($app.Port)
"@
    Publish-Cache $app 1.0 'appendfsync everysec'
    Publish-Cache $app 2.0 'appendfsync everysec' @{ PauseHook = $plant }
    $state = @{ Active = '1.0' }
    $client = Start-DemoPython 'tests.Differential.redis.planting_fleet', "redis://$($Machine.Address):$($app.Port)"

    function Send-Client([string] $Request) {
        $client.StandardInput.WriteLine($Request)
        $response = $client.StandardOutput.ReadLine() ?? $(throw "The client failed in '$Request'. Its error is above.")
        ConvertFrom-Json $response -AsHashtable
    }

    function Get-Planter([string[]] $Command) {
        @('ACL SETUSER planter on nopass ~* +@all', 'AUTH planter x', 'CONFIG SET replica-read-only no') + $Command +
            'CONFIG SET replica-read-only yes', 'ACL DELUSER planter' -split ';'
    }

    function Set-Planting([string[]] $Command) {
        $null = Set-AppSetting $app.Name PLANT ($Command ? (Get-Planter $Command) -join ';' : 'none') -Node $Node 3>$null
    }

    function Get-OtherVersion { $state.Active -eq '1.0' ? '2.0' : '1.0' }

    # Switches to the other version under load, and returns the record of the pause.
    function Switch-UnderLoad([int] $Seed) {
        Send-Client "write $Seed"
        try { $result = Switch-Cache $app (Get-OtherVersion) }
        finally { $null = Send-Client stop }
        $state.Active = Get-OtherVersion
        $result.Verification | Where-Object Phase -EQ final
    }

    # Replication goes only forward if 2.0 is Valkey.
    function Set-Method([int] $Number) { Set-RedisCopy $app ($Number % 4 -lt 2 ? 'auto' : 'logical') }
}

AfterAll {
    if ($client) { $client.Kill($true) }
    Stop-RedisNode
}

Describe 'A difference in a Redis copy, in group <Group>' -Tag DataSafety -ForEach $groups {
    BeforeAll {
        $plantings = Send-Client "load $Seeds"
        Set-Method $Group
        # A logical copy starts over after -CopyOnly, which would remove the plantings.
        $early = @($Seeds | Where-Object { $state.Active -eq '1.0' -and $Group % 4 -lt 2 -and $_ % 5 -lt 2 })
        Set-Planting ($Seeds | Where-Object { $_ -notin $early } | ForEach-Object { $plantings["$_"].plant })
        if ($early) {
            $null = Switch-Cache $app 2.0 @{ CopyOnly = $true }
            $null = Send-RedisGuest $app 2.0 (Get-Planter ($early | ForEach-Object { $plantings["$_"].plant }))
        }
        $record = Switch-UnderLoad $Group
        $changed = Send-Client check
    }

    It 'is repaired and reported with seed <_>' -ForEach $Seeds {
        "$($record.Repaired)" | Should -BeLike "*`"planted:$_`"*" -Because "there was a $($plantings["$_"].kind)"
        $changed | Should -Not -Contain $_
    }

    It 'is the only thing that is reported' {
        @($record.Repaired) -notlike '*"planted:*' | Should -BeNullOrEmpty
        $record.Coverage | Should -Be 1
    }
}

Describe 'A difference in a Redis key that is too large to repair' -Tag DataSafety {
    It 'stops the switch, and the next attempt copies the key again' {
        Set-RedisCopy $app auto
        $null = Send-Cache $app 'SETRANGE huge 30000000 x'
        Set-Planting 'SETRANGE huge 20000000 y'

        { Switch-UnderLoad 1 } | Should -Throw '*differs from*db0 "huge": other value*'

        (Get-AppTraffic $app.Name -Node $Node).Cutover.Verification.Differences | Should -Be 'db0 "huge": other value'
        Set-Planting
        (Switch-UnderLoad 1).Repaired | Should -BeNullOrEmpty
        Send-Cache $app 'BITCOUNT huge' | Should -Be 4
    }
}

Describe 'A comparison of Redis on request' -Tag DataSafety {
    BeforeAll {
        Set-Planting
        Set-RedisCopy $app auto
        $null = Send-Cache $app 'SET asked right'
        if ($state.Active -ne '1.0') { $null = Switch-UnderLoad 1 }
        $on = @{ Application = $app.Name; Node = $Node; Data = $true; ErrorAction = 'Stop'; WarningAction = 'Ignore' }
    }

    It 'passes a waiting copy under load, and aborts its cutover after a difference' {
        $null = Switch-Cache $app 2.0 @{ CopyOnly = $true }
        Send-Client 'write 1'
        try { (Compare-AppVersion @on).Items | Should -BeGreaterThan 0 }
        finally { $null = Send-Client stop }
        (Compare-AppVersion @on).Coverage | Should -Be 1
        $null = Send-RedisGuest $app 2.0 (Get-Planter 'SET asked wrong')

        { Compare-AppVersion @on } | Should -Throw '*db0 "asked": other value*' -ErrorId 'CopyDiffers*'

        Wait-Until { (Send-RedisGuest $app 2.0 ROLE) -contains 'master' } -Because 'the cutover is aborted'
    }

    It 'says why a logical copy and a stale version cannot be compared' {
        Set-RedisCopy $app logical
        $null = Switch-Cache $app 2.0 @{ CopyOnly = $true }
        { Compare-AppVersion @on } | Should -Throw '*does not follow its source*logical copy*'

        $null = Switch-UnderLoad 1

        Send-Cache $app 'GET asked' | Should -Be right
        { Compare-AppVersion @on } | Should -Throw '*does not replicate to the older*' -ErrorId 'ComparisonUnavailable*'
        (Get-AppTraffic $app.Name -Node $Node).RollbackWarning | Should -BeNullOrEmpty
    }
}

Describe 'A Redis copy without a planting' -Tag DataSafety {
    BeforeAll {
        Set-Planting
        $null = Send-Client 'load 1 2 3 4 5 6'
    }

    It 'raises no alarm with seed <_>' -ForEach $cleanSeeds {
        Set-Method ($_ + 2)

        $record = Switch-UnderLoad $_

        "$($record.Differences)$($record.Repaired)" | Should -BeNullOrEmpty
        $record.Coverage | Should -Be 1
        $record.Items | Should -BeGreaterThan 5
    }
}
