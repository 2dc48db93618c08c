# The redis recipe on a real node: a version that is not active takes no writes, a failed copy leaves its target as it was, and
# changes made at run time survive. The tests of a block build on each other.

BeforeAll {
    . "$PSScriptRoot/RedisNode.ps1"
    Start-RedisNode

    function Assert-ReadOnly([hashtable] $App, [version] $Version) {
        $writes = 'SET stray 1', 'EVAL "return redis.call(''SET'', ''stray'', 1)" 0', 'FLUSHALL'
        @(Send-RedisGuest $App $Version $writes) -match 'NOREPLICAS|READONLY|NOPERM' | Should -HaveCount 3
    }

    function Get-SwitchWarning([hashtable] $App, [version] $Version) {
        "$(Switch-Cache $App $Version @{ WarningAction = 'Continue' } 3>&1 | Where-Object Message)"
    }
}

AfterAll { Stop-RedisNode }

Describe 'A switch of Redis' -Tag DataSafety {
    BeforeAll {
        $app = New-RedisApplication
        $shared = 'user app on >old ~* +get', 'maxmemory-policy noeviction'
        Publish-Cache $app 1.0 ($shared + 'maxmemory 256mb', 'timeout 900')
        $null = Send-Cache $app 'SET key first', 'CONFIG SET maxmemory-policy allkeys-lru', 'ACL SETUSER app resetpass >new'
        Publish-Cache $app 2.0 ($shared + 'maxmemory 64mb')
        $read = 'CONFIG GET maxmemory', 'CONFIG GET maxmemory-policy', 'CONFIG GET timeout', 'AUTH app new', 'GET key'
    }

    It 'has a target that takes no writes' { Assert-ReadOnly $app 2.0 }

    It 'names the open connections in its plan' {
        $client = [Net.Sockets.TcpClient]::new($script:Machine.Address, $app.Port)
        try {
            $client.GetStream().Write([Text.Encoding]::ASCII.GetBytes("CLIENT SETNAME billing`r`n"))
            Get-SwitchPlan $app.Name 2.0 $script:Node | Should -Match 'will be closed:\s+1 from 10\.77\.\d+\.254 \(billing\)'
        }
        finally { $client.Dispose() }
    }

    It 'lists the differences, and carries those that the new release does not ask for' {
        $warnings = Get-SwitchWarning $app 2.0
        Restart-Cache $app 2.0

        (Send-Cache $app $read) -join ' ' | Should -Be "maxmemory $(64MB) maxmemory-policy allkeys-lru timeout 900 OK first"
        Send-Cache $app 'AUTH app old' | Should -BeLike 'WRONGPASS*'
        foreach ($name in 'maxmemory changes', 'maxmemory-policy stays', 'timeout stays', "ACL user 'app'") {
            $warnings | Should -BeLike "*$name*"
        }
    }

    It 'leaves a source that takes no writes, also after its restart' {
        Assert-ReadOnly $app 1.0
        Restart-Cache $app 1.0
        Assert-ReadOnly $app 1.0
    }

    It 'goes back with later changes, but without what the new release asked for' {
        $null = Send-Cache $app 'SET key second', 'CONFIG SET timeout 800'

        $null = Switch-Cache $app 1.0
        Restart-Cache $app 1.0

        (Send-Cache $app $read) -join ' ' | Should -Be "maxmemory $(256MB) maxmemory-policy allkeys-lru timeout 800 OK second"
        Send-Cache $app 'SET key third' | Should -Be OK
        Assert-ReadOnly $app 2.0
    }
}

Describe 'Redis settings that were changed at run time' -Tag DataSafety {
    It 'allow more data than the release does, and lose no write when the append-only file is turned on again' {
        $app = New-RedisApplication
        '1.0', '1.1' | ForEach-Object { Publish-Cache $app $_ 'maxmemory 4mb' }
        Send-Cache $app 'CONFIG SET maxmemory 64mb', 'CONFIG SET appendonly no', 'SETRANGE large 8000000 x' |
            Should -Be OK, OK, 8000001
        $null = Switch-Cache $app 1.1

        Send-Cache $app 'CONFIG SET appendonly yes' | Should -Be OK
        $rewriting = 'aof_rewrite_(in_progress|scheduled):1'
        Wait-Until { -not ((Send-Cache $app 'INFO persistence') -match $rewriting) } -Because 'the file is written'
        Send-Cache $app 'SET later 1' | Should -Be OK
        Restart-Cache $app 1.1

        Send-Cache $app 'GET later', 'STRLEN large' | Should -Be 1, 8000001
    }
}

Describe 'A rollback of Redis that does not finish' -Tag DataSafety {
    BeforeAll {
        $app = New-RedisApplication
        Publish-Cache $app 1.0
        $null = Send-Cache $app 'SET key old', 'SET other old'
        $hook = '/bin/bash', '-ec', 'recipe/copy.sh; [ $VM_PHASE != "$FAULT_PHASE" ] || eval "$FAULT"'
        Publish-Cache $app 2.0 -With @{ ReverseHook = $hook }
        $null = Switch-Cache $app 2.0
        $null = Send-Cache $app 'SET key new', 'DEL other'

        function Set-Fault([string] $Phase, [string] $Command) {
            $null = Set-AppSetting $app.Name FAULT_PHASE $Phase -Node $Node 3>$null
            $null = Set-AppSetting $app.Name FAULT $Command -Node $Node 3>$null
        }

        function Wait-OldData {
            Wait-Until -TimeoutSeconds 120 -Because '1.0 has its previous data' -Is { "$_" -eq 'old old' } {
                try { Send-RedisGuest $app 1.0 'MGET key other' 2>$null } catch { "$_" }
            }
        }
    }

    It 'restores the target after <Method> copy that fails in the phase <Phase>' -ForEach @(
        @{ Method = 'auto'; Phase = 'final' }
        @{ Method = 'logical'; Phase = 'precopy' }
    ) {
        Set-RedisCopy $app $Method
        Set-Fault $Phase 'redis-cli -h $VM_PREDECESSOR_ADDRESS -p $(sed -n "s/port //p" redis.conf) SET stray 1; exit 1'

        { Switch-Cache $app 1.0 } | Should -Throw -ExpectedMessage '*exited with status 1: NO*'

        $null = Wait-OldData
        Assert-ReadOnly $app 1.0
        Send-Cache $app 'SET key newer' | Should -Be OK
    }

    It 'restores a target that crashes' {
        Set-Fault precopy 'redis-cli -h $VM_PREDECESSOR_ADDRESS -p $(sed -n "s/port //p" redis.conf) SHUTDOWN NOSAVE; exit 1'

        { Switch-Cache $app 1.0 } | Should -Throw

        $null = Wait-OldData
    }

    It 'activates the previous data when the source has crashed during the copy' {
        Wait-Until { "$((Get-AppVersion $app.Name 1.0 -Node $Node).State)" -eq 'Running' } -Because '1.0 has restarted'
        Set-Fault precopy 'redis-cli -p $(sed -n "s/port //p" redis.conf) SHUTDOWN NOSAVE; sleep 60'
        { Switch-Cache $app 1.0 } | Should -Throw

        $null = Switch-Cache $app 1.0 @{ SkipMigration = $true; AcceptDataLoss = $true }

        Send-Cache $app 'MGET key other', 'SET key later' | Should -Be old, old, OK
    }
}

Describe 'The check of a Redis upgrade' -Tag DataSafety {
    BeforeAll {
        $app = New-RedisApplication
        Publish-Cache $app 1.0 'rename-command KEYS ""', 'rename-command REPLICAOF ""'
    }

    It 'refuses a release that no longer hides a command' {
        Publish-Cache $app 1.1

        { Switch-Cache $app 1.1 } | Should -Throw '*rename-command hides KEYS*'
    }

    It 'accepts a release that asks for that, and warns that the way back is closed' {
        Publish-Cache $app 1.2 'rename-command KEYS KEYS', 'rename-command REPLICAOF REPLICAOF'

        Get-SwitchWarning $app 1.2 | Should -BeLike '*Going back*refused*REPLICAOF*KEYS is no longer hidden*'

        { Switch-Cache $app 1.0 } | Should -Throw '*needs the command REPLICAOF*'
    }
}

Describe 'A Redis upgrade that changes who can connect' -Tag DataSafety {
    It "is refused from '<Old>' to '<New>'" -ForEach @(
        @{ Old = 'bind 127.0.0.1'; New = 'timeout 0'; Reason = 'other hosts would reach' }
    ) {
        $app = New-RedisApplication
        Publish-Cache $app 1.0 $Old
        Publish-Cache $app 1.1 $New

        { Switch-Cache $app 1.1 } | Should -Throw "*$Reason*"
    }
}

Describe 'A first Redis release' -Tag DataSafety {
    It 'takes writes if its own activate hook would not remove the lock' {
        $app = New-RedisApplication

        Publish-Cache $app 1.0 -With @{ ActivateHook = '/bin/true' }

        Send-Cache $app 'SET key value' | Should -Be OK
    }

    It 'does not start if it is meant for one of the node''s addresses' {
        $app = New-RedisApplication

        Publish-Cache $app 1.0 'bind 10.0.0.5', 'protected-mode no' -NoWait

        $null = Wait-Until -TimeoutSeconds 120 -Because 'the start fails' -Is { "$_" -like "*'bind 10.0.0.5' cannot be kept*" } {
            (Get-AppUpgrade $app.Name 1.0 -Node $Node).Reason
        }
        Stop-AppUpgrade $app.Name 1.0 -Node $Node -Confirm:$false
    }

    It "serves other hosts with Debian's bind and a password, as earlier recipes did" {
        $app = New-RedisApplication

        Publish-Cache $app 1.0 'bind 127.0.0.1 -::1', 'protected-mode yes', 'requirepass secret'

        Send-Cache $app 'AUTH secret', 'PING' | Should -Be OK, PONG
    }

    It 'loads a snapshot that its start script copies in, once' {
        $app = New-RedisApplication
        $folder = New-Item -ItemType Directory "$TestDrive/$($app.Name)-1.0"
        'SET key imported', 'SAVE', 'SHUTDOWN' | sh -c 'cd "$0"; redis-server --port 0 --unixsocket s >/dev/null </dev/null &
            until [ -S s ]; do sleep 0.05; done; redis-cli -s s >/dev/null; wait' $folder
        $start = '/bin/sh', '-ec', 'cp dump.rdb $VM_STATE/cache.rdb; exec recipe/start.sh'

        Publish-Cache $app 1.0 'dbfilename cache.rdb' @{ Start = $start }

        Send-Cache $app 'APPEND key " and changed"' | Should -Be 20
        Restart-Cache $app 1.0
        Send-Cache $app 'GET key' | Should -Be 'imported and changed'
    }
}
