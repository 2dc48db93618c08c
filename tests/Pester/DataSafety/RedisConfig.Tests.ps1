# The redis recipe reads the user's configuration and data files, and names what it cannot work with.

BeforeAll { . "$PSScriptRoot/RedisServers.ps1" }

Describe 'The configuration of the redis recipe' -Tag DataSafety {
    AfterEach { Stop-Background }

    It "may be Debian's, saved on Windows, with an included 'requirepass <Written>'" -ForEach @(
        @{ Written = '"a \"b\" \x41\\"'; Password = 'a "b" A\' }
        @{ Written = "'it\'s #1'"; Password = "it's #1" }
    ) {
        $server = New-Server -Secret ''
        $lines = @(Get-Content /etc/redis/redis.conf) + "  INCLUDE`t`"more *.conf`" "
        Set-Content "$($server.Folder)/redis.conf" ($lines -join "`r`n") -Encoding utf8BOM -NoNewline
        Set-Content "$($server.Folder)/more 1.conf" "RequirePass $Written", 'user app on ">secret" ~* +ping'
        $server.Password = $Password

        Start-Server $server

        Invoke-Script health $server.Environment
        (redis-cli -p $server.Port PING)[0] | Should -BeLike 'NOAUTH*'
        Send-Command $server 'CONFIG GET dir', 'AUTH app secret' | Should -Be dir, $server.Environment.VM_STATE, OK
    }

    It 'keeps protected mode for a server that was bound to localhost' {
        $server = New-Server -Config 'bind 127.0.0.1 -::1' -Secret ''

        Start-Server $server

        Send-Command $server 'CONFIG GET protected-mode' | Should -Contain yes
    }

    It 'is refused with <Reason>' -ForEach @(
        @{ Line = 'maxmemory 1gb'; Encoding = 'unicode'; Reason = 'UTF-16' }
        @{ Line = 'include missing.conf'; Encoding = 'utf8'; Reason = 'missing.conf' }
        @{ Line = 'bind 127.0.0.1'; Encoding = 'utf8'; Reason = "'bind 127.0.0.1' cannot be kept" }
    ) {
        $server = New-Server
        Set-Content "$($server.Folder)/redis.conf" $Line -Encoding $Encoding

        { Start-Server $server } | Should -Throw "*$Reason*"
    }
}

Describe 'Data that is copied into a Redis release' -Tag DataSafety {
    BeforeAll {
        $origin = New-Server
        Start-Server $origin
        $null = Send-Command $origin 'SET key imported', SAVE
        Stop-Background
        $files = $origin.Environment.VM_STATE
        Set-Content "$files/old.aof" "*3`r`n`$3`r`nSET`r`n`$3`r`nkey`r`n`$8`r`nimported`r`n" -NoNewline
        Set-Content "$files/script.aof" "*3`r`n`$4`r`neval`r`n`$8`r`nreturn 1`r`n`$1`r`n0`r`n" -NoNewline

        # Gives a server a start script that copies a file on every start.
        function Set-StartScript([hashtable] $Server, [string] $From, [string] $To = $From) {
            $Server.Start = 'sh', '-ec', 'cp -a "$1" "$VM_STATE/$2"; exec "$0"', "$script:Recipe/start.sh", "$files/$From", $To
        }
    }

    AfterEach { Stop-Background }

    It 'is loaded once by release <Release> from <To>' -ForEach @(
        @{ Release = '2.0'; From = 'dump.rdb'; To = 'dump.rdb'; Config = @() }
        @{ Release = '3.0'; From = 'dump.rdb'; To = 'a b.rdb'; Config = 'dbfilename "a b.rdb"', 'appendonly yes' }
        @{ Release = '1.0'; From = 'old.aof'; To = 'appendonly.aof'; Config = @() }
    ) {
        $server = New-Server $Release $Config
        Set-StartScript $server $From $To

        Start-Server $server
        $null = Send-Command $server 'APPEND key !'
        Start-Server $server

        Send-Command $server 'GET key' | Should -Be 'imported!'
    }

    It 'is refused as <To> with <Config>' -ForEach @(
        @{ From = 'appendonlydir'; To = 'appendonlydir'; Config = 'appendonly no'; Reason = "'appendonly no'" }
        @{ From = 'script.aof'; To = 'appendonly.aof'; Config = 'appendonly yes'; Reason = 'has scripts' }
    ) {
        $server = New-Server -Config $Config
        Set-StartScript $server $From $To

        { Start-Server $server } | Should -Throw "*$Reason*"
    }

    It 'is refused beside an append-only file until it is removed, unlike a snapshot of the server' {
        $server = New-Server -Config 'appendonly yes'
        Start-Server $server
        $null = Send-Command $server 'SET key own', SAVE
        Start-Server $server
        Remove-Item "$($server.Environment.VM_STATE)/dump.rdb"
        Set-StartScript $server dump.rdb

        { Start-Server $server } | Should -Throw '*ignore*dump.rdb*'
        $server.Remove('Start')
        { Start-Server $server } | Should -Throw '*ignore*dump.rdb*'

        Remove-Item "$($server.Environment.VM_STATE)/dump.rdb"
        Start-Server $server
        Send-Command $server 'GET key' | Should -Be own
    }

    It "is missed if 'dir' has data" {
        { Start-Server (New-Server -Config "dir `"$files`"") } | Should -Throw '*has data that this version would not load*'
    }
}

Describe 'A Redis server that cannot save' -Tag DataSafety {
    AfterEach { Stop-Background }

    It 'stops once it can save again' {
        $server = New-Server -Config 'appendonly no', 'save 3600 1'
        Start-Server $server
        $null = Send-Command $server 'SET key kept'
        $obstacle = New-Item "$($server.Environment.VM_STATE)/dump.rdb" -ItemType Directory

        sh -c "kill $($server.Process.Id)"
        Wait-Until -TimeoutSeconds 120 -Because 'it retries' {
            @((Get-Content "$($server.Folder)/log") -match "can't exit").Count -gt 2
        }
        Remove-Item $obstacle

        $server.Process.WaitForExit(120000) | Should -BeTrue
        Start-Server $server
        Send-Command $server 'GET key' | Should -Be kept
    }
}

Describe 'The check of the redis recipe' -Tag DataSafety {
    AfterEach { Stop-Background }

    It 'refuses with <Reason>' -ForEach @(
        @{ Commands = 'SELECT 9', 'SET a 1'; Config = 'databases 4'; Reason = 'Database 9' }
        @{ Commands = 'SETRANGE a 9000000 x'; Config = 'maxmemory 4mb'; Reason = 'maxmemory' }
        @{ Commands = 'PING'; Config = 'rename-command CONFIG ""'; Reason = 'rename-command' }
        @{ Commands = 'PING'; Config = 'min-replicas-to-write 1'; Reason = 'min-replicas-to-write' }
    ) {
        $cutover = @{ Source = New-Server; Target = New-Server -Config $Config; Direction = 'forward' }
        Start-Server $cutover.Source
        Start-Server $cutover.Target -Inactive
        $null = Send-Command $cutover.Source $Commands

        { Invoke-Phase $cutover check -Limit 10 } | Should -Throw "*$Reason*"
    }

    It 'refuses cluster mode in only one version' {
        $cutover = Start-Pair (New-Server -Config 'cluster-enabled yes', "cluster-port $(Get-FreePort)") (New-Server)

        { Invoke-Phase $cutover check } | Should -Throw '*Cluster mode*'
    }

    It 'refuses a module that the target lacks' {
        cc -shared -fPIC '-DNAME="example"' -o "$TestDrive/example.so" "$PSScriptRoot/redis-module.c"
        $cutover = Start-Pair (New-Server -Config "loadmodule $TestDrive/example.so") (New-Server)

        { Invoke-Phase $cutover check } | Should -Throw "*module 'example'*"
    }

    It 'refuses a source that has a replica' {
        $cutover = Start-Pair (New-Server -Config 'repl-diskless-sync-delay 0' -Secret '') (New-Server)
        Start-Server (New-Server -Config "replicaof localhost $($cutover.Source.Port)", 'replica-announce-ip 127.9.9.9')
        Wait-Until { (Get-Info $cutover.Source connected_slaves) -eq 1 } -Because 'the replica connects'

        { Invoke-Phase $cutover check } | Should -Throw '*replica at 127.9.9.9*'
    }

    It 'refuses to drop a restriction or a setting unless the new release states it' {
        $source = New-Server -Config 'databases 32', 'user default on >a ~* &* +@all -keys' -Secret a
        $cutover = Start-Pair $source (New-Server -Secret a)
        { Invoke-Phase $cutover check } | Should -Throw '*is restricted*databases would change*'

        $cutover = Start-Pair $source (New-Server -Config 'databases 16', 'user default on >a ~* &* +@all' -Secret a)

        (Invoke-Phase $cutover check)[0, 1] | Should -BeLike 'warning: * changes from *'
    }

    It 'refuses to restore a password that was replaced at run time' {
        $cutover = Start-Pair (New-Server -Secret old) (New-Server -Secret old)
        $null = Send-Command $cutover.Source 'CONFIG SET requirepass new'
        $cutover.Source.Password = 'new'

        { Invoke-Phase $cutover check } | Should -Throw '*was changed at run time*'
    }

    It 'names the setting if the password is wrong, which does not block activation' {
        $cutover = Start-Pair (New-Server) (New-Server)
        $cutover.Target.Environment.REDIS_PASSWORD = 'changed'

        { Invoke-Phase $cutover check } | Should -Throw '*Set REDIS_PASSWORD. ?LoginDenied?'
        Invoke-Phase $cutover activate, cleanup | Should -BeLike '*WRONGPASS*'
    }

    It 'accepts <Name>' -ForEach @(
        @{ Name = 'a first password'; Before = ''; User = 'default' }
        @{ Name = 'a new password for a named user'; Before = 'old'; User = 'admin' }
    ) {
        $source, $target = (New-Server -Secret $Before), (New-Server -Config 'user app on >new +ping')
        $source.Environment.REDIS_USER = $target.Environment.REDIS_USER = $User
        $cutover = Start-Pair $source $target
        $null = Send-Command $source 'SET a 1', 'ACL SETUSER app on >old'

        $null = Invoke-Phase $cutover

        Send-Command $target 'GET a', 'AUTH app new' | Should -Be 1, OK
    }
}
