# Faults of the process that runs a recipe's hooks in the pause. The tests build on each other.

Describe "A recipe's hook server" {
    BeforeAll {
        $port = 6403
        $find = 'pgrep -f "redis hook-[s]erver"'
        Publish-Cache served 1.0 $port $node
        Publish-Cache served 1.1 $port $node @{ PauseHook = '/bin/bash', '-ec', "server=`$($find); eval `"`$FAULT`"" }

        function Add-Write { timeout 120 redis-cli -h $address -p $port INCR writes }

        function Switch-WithFault([version] $Version, [string] $Fault, [string] $MaxPause = '1m') {
            $null = Set-AppSetting served FAULT $Fault -Node $node 3>$null
            $null = Switch-AppVersion served $Version -Node $node -MaxPause $MaxPause -Force -ErrorAction Stop 3>$null 6>$null
        }
    }

    AfterEach {
        foreach ($version in '1.0', '1.1') {
            Wait-Until -TimeoutSeconds 120 -Because "the server of $version has exited" {
                "$(Invoke-VmGuest served $version -Node $node -Command sh, '-c', "$find || echo none" 3>$null)" -eq 'none'
            }
        }
    }

    It 'aborts the switch if it hangs' {
        Add-Write | Should -Be 1

        { Switch-WithFault 1.1 'kill -STOP $server' -MaxPause 10s } | Should -Throw '*limit*in phase FinalCopy*'

        Add-Write | Should -Be 2
    }

    It 'is not needed once it has died' {
        Switch-WithFault 1.1 'kill -KILL $server; while [ -e /proc/$server ]; do sleep 0.05; done'

        Add-Write | Should -Be 3
    }

    It 'replaces connections that were closed before the pause' {
        Switch-WithFault 1.0 ("ids=`$(redis-cli -p $port CLIENT LIST | sed -n 's/^id=\([0-9]*\) .* cmd=select .*/\1/p'); " +
            "[ `"`$ids`" ]; for id in `$ids; do redis-cli -p $port CLIENT KILL ID `$id; done")

        Add-Write | Should -Be 4
    }
}
