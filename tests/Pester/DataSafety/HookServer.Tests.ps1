# Faults of the process that runs a recipe's hooks in the pause. The tests build on each other.

Describe "A recipe's hook server" -Tag DataSafety {
    BeforeAll {
        . "$PSScriptRoot/RedisNode.ps1"
        Start-RedisNode
        $app = New-RedisApplication
        Publish-Cache $app 1.0
        $find = 'pgrep -f "redis hook-[s]erver"'
        Publish-Cache $app 1.1 -With @{ PauseHook = '/bin/bash', '-ec', "server=`$($find); eval `"`$FAULT`"" }

        function Set-Fault([string] $Command) { $null = Set-AppSetting $app.Name FAULT $Command -Node $Node 3>$null }
    }

    AfterEach {
        foreach ($version in '1.0', '1.1') {
            Wait-Until -TimeoutSeconds 120 -Because "the server of $version has exited" {
                "$(Invoke-VmGuest $app.Name $version -Node $Node -Command sh, '-c', "$find || echo none" 3>$null)" -eq 'none'
            }
        }
    }

    AfterAll { Stop-RedisNode }

    It 'aborts the switch if it hangs' {
        Send-Cache $app 'INCR writes' | Should -Be 1
        Set-Fault 'kill -STOP $server'

        { Switch-Cache $app 1.1 @{ MaxPause = [timespan]::FromSeconds(10) } } | Should -Throw '*limit*in phase FinalCopy*'

        Send-Cache $app 'INCR writes' | Should -Be 2
    }

    It 'is not needed once it has died' {
        Set-Fault 'kill -KILL $server; while [ -e /proc/$server ]; do sleep 0.05; done'

        $null = Switch-Cache $app 1.1

        Send-Cache $app 'INCR writes' | Should -Be 3
    }

    It 'replaces connections that were closed before the pause' {
        Set-Fault ("ids=`$(redis-cli -p $($app.Port) CLIENT LIST | sed -n 's/^id=\([0-9]*\) .* cmd=select .*/\1/p'); " +
            "[ `"`$ids`" ]; for id in `$ids; do redis-cli -p $($app.Port) CLIENT KILL ID `$id; done")

        $null = Switch-Cache $app 1.0

        Send-Cache $app 'INCR writes' | Should -Be 4
    }
}
