# Redis servers on one host with systemd, from their import to their export. The steps of a context build on each other.

BeforeAll {
    Import-Module "$PSScriptRoot/../VersionManager.Testing"
    Import-Module "$PSScriptRoot/../../../scripts/cutover/VersionManager.Cutover.psm1"
    Import-TestedModule
    . "$PSScriptRoot/RedisHost.ps1"
    . "$PSScriptRoot/Access.ps1"
}

Describe 'Redis on a host' -Tag DataSafety {
    BeforeAll { Start-RedisHost }

    AfterAll { Stop-RedisHost }

    Context "with Debian's configuration and unit" {
        BeforeAll {
            $socket = '/run/redis-cache/server.sock'
            $server = Start-HostServer cache 6401 "unixsocket $socket"
            $access = New-AccessTest $Machine redis 6401 $socket
            $null = Send-Local $server 'CONFIG SET maxmemory 100mb', 'ACL SETUSER late on >hidden ~* +get', 'SET key kept'
            $inode = Invoke-Host $Machine "stat -c %i $($server.Data)"

            function Assert-Same([long] $Memory = 100MB) {
                $read = 'appendonly', 'appendfsync', 'save', 'maxmemory' | ForEach-Object { "CONFIG GET $_" }
                (Send-Local $server ($read + 'AUTH late hidden', 'GET key')) -join ' ' |
                    Should -Be "appendonly no appendfsync everysec save 3600 1 300 100 60 10000 maxmemory $Memory OK kept"
                Assert-Access $access
            }

            # A cron job of the server's account finds the last write, at the reported path and at the imported one.
            function Assert-Backup([string] $Reported) {
                $mark = "$(New-Guid)".Substring(0, 13)
                Send-Local $server "SET mark $mark", 'SAVE', 'CONFIG GET dir' | Should -Be OK, OK, dir, $Reported
                $files = "$Reported/dump.rdb $($server.Data)/dump.rdb"
                Invoke-Host $Machine "runuser -u redis -- grep -l $mark $files" | Should -HaveCount 2
                Invoke-Host $Machine "runuser -u www-data -- cat $files 2>&1 || :" | Should -BeLike '*Permission denied'
            }
        }

        It 'is imported in place' {
            Invoke-UnderLocalWriter $server { Import-Server $server }

            Assert-Same
            Get-HostListener $server | Should -BeNullOrEmpty
            Get-Content "$TestDrive/cache/redis.conf" | Should -Not -Match '^user '
        }

        It 'is restarted, upgraded and rolled back' {
            Publish-Successor $server

            Invoke-UnderLocalWriter $server {
                Restart-AppVersion cache -ObserveSec 0 @On 6>$null
                Switch-Server cache 2.0
                Assert-Same
                Assert-Backup '/var/lib/redis-data'
                Undo-AppUpgrade cache 2.0 @On 6>$null
            }

            Assert-Same
            Assert-Backup $server.Data
            Invoke-Host $Machine 'ls -d /var/lib/redis-data 2>/dev/null || :' | Should -BeNullOrEmpty
        }

        It 'returns to its unit and folder, with the changes made since' {
            $null = Send-Local $server 'CONFIG SET maxmemory 200mb'

            Invoke-UnderLocalWriter $server { Export-AppVersion cache @On 6>$null }

            Assert-Same -Memory 200MB
            Invoke-Host $Machine "systemctl is-active $($server.Unit); stat -c %i $($server.Data); ls $($server.Data)" |
                Should -Be active, $inode, dump.rdb
        }
    }

    Context 'with a password, a socket and a TLS port, but without persistence or systemd' {
        AfterAll { Invoke-Host $Machine 'mv /run/systemd/hidden /run/systemd/system' }

        BeforeAll {
            $null = Invoke-Host $Machine 'mv /run/systemd/system /run/systemd/hidden'
            $socket = '/run/redis-secure/server.sock'
            $config = $Tls + 'tls-port 6403', 'tls-replication yes', 'save ""', 'requirepass "long \"secret\""',
                "unixsocket $socket", 'unixsocketperm 770'
            $server = Start-HostServer secure 6402 $config -WithoutUnit
            $server.Login = "--no-auth-warning -a 'long `"secret`"'"
            $null = Send-Local $server 'SET key kept'

            function Assert-Same([string] $Folder) {
                $commands = "redis-cli -s $socket $($server.Login) CONFIG GET appendonly", "find $Folder -name '*.rdb'",
                    "redis-cli $TlsClient -p 6403 $($server.Login) GET key", "stat -L -c '%U %a' $socket",
                    "redis-cli -s $socket PING"
                Invoke-Host $Machine ($commands -join '; ') | Where-Object { $_ } |
                    Should -Be appendonly, no, kept, 'redis 770', 'NOAUTH Authentication required.'
                Assert-Local $server
            }
        }

        It 'keeps its keys through an import and a restart, and leaves no snapshot' {
            Invoke-UnderLocalWriter $server {
                Import-Server $server
                Restart-AppVersion secure -ObserveSec 0 @On 6>$null
            }

            Assert-Same $server.Data
            Get-ChildItem "$TestDrive/secure" -File | Select-String 'long ' | Should -BeNullOrEmpty
        }

        It "disconnects the socket's subscribers at the upgrade" {
            Publish-Successor $server -Port 6402, 6403
            $log = New-Item "$($Machine.Folder)/tmp/subscriber"
            $subscribe = "redis-cli -s $socket $($server.Login) SUBSCRIBE news"
            $null = Invoke-Host $Machine "setsid timeout 600 $subscribe >/tmp/subscriber 2>&1 </dev/null &"
            Wait-Until { (Get-Content $log) -eq 'news' } -TimeoutSeconds 120 -Because 'the client subscribes'

            $null = Switch-Server secure 2.0

            Wait-Until { (Get-Content $log) -match 'closed|reset' } -Because 'the client is disconnected'
            Assert-Same $server.Data
        }

        It 'restarts both versions on their own data' {
            $null = Send-Local $server 'SET later 1'
            $null = Invoke-Host $Machine "touch $($server.Data)/marker"

            foreach ($version in '1.0', '2.0') { $null = Restart-AppVersion secure $version -ObserveSec 0 @On 6>$null }

            Send-Local $server 'GET later', 'CONFIG GET dir' | Should -Be 1, dir, /var/lib/redis-data
            Invoke-VmGuest secure 1.0 -Node $Node -Command ls, $server.Data 3>$null | Should -Not -Contain marker
            Invoke-VmGuest secure 2.0 -Node $Node -Command ls, '-A', "$($server.Data).1.0" | Should -BeNullOrEmpty
            Invoke-Host $Machine "rm -v $($server.Data)/marker" | Should -HaveCount 1
        }

        It 'is not restarted while a program of the host writes to its folder' {
            $writer = Invoke-Host $Machine "exec 3>$($server.Data)/marker; sleep 60 >/dev/null 2>&1 </dev/null & echo `$!"

            try { { Restart-AppVersion secure @On 6>$null } | Should -Throw '*in use on the host*sleep*' }
            finally { $null = Invoke-Host $Machine "kill $writer; rm $($server.Data)/marker" }
        }

        It 'is exported in the later version, and the earlier one stays down' {
            Invoke-UnderLocalWriter $server { Export-AppVersion secure @On 6>$null }

            $data = '/var/lib/disk-secure/secure-2.0'
            Assert-Same $data
            Send-Local $server 'CONFIG GET dir', 'CONFIG GET tls-replication', 'CONFIG REWRITE', 'ACL SAVE' |
                Should -Be dir, $data, tls-replication, yes, OK, OK
            Get-HostListener $server | Should -Not -BeNullOrEmpty
            Invoke-Host $Machine 'find /etc/systemd/system -name "secure*"' | Should -BeNullOrEmpty
            $null = Invoke-Host $Machine "mv -T $($server.Data).1.0 $($server.Data)"
            { Invoke-Host $Machine $server.Start } | Should -Throw '*taken-over-by-versionmanager*'
        }
    }

    Context 'with a module whose name Redis 8 ships, and without a unit' {
        BeforeAll {
            $source = Get-RepositoryFile tests/ServerCases.Tests/Redis/module.c
            cc -shared -fPIC '-DNAME="bf"' -o "$($Machine.Folder)/tmp/bf.so" $source
            $null = Invoke-Host $Machine 'install /tmp/bf.so /etc/bf.so'
            $server = Start-HostServer modular 6404 'loadmodule /etc/bf.so' -WithoutUnit
        }

        It 'keeps the module in its guest, and cannot be started a second time' {
            $null = Import-Server $server

            Send-Local $server 'MODULE LIST', 'SET key kept' | Should -Contain bf
            { Invoke-Host $Machine $server.Start } | Should -Throw '*taken-over-by-versionmanager*'
        }

        It 'is started again by the export' {
            $null = Export-AppVersion modular @On 6>$null

            Get-HostListener $server | Should -Not -BeNullOrEmpty
            Send-Local $server 'GET key' | Should -Be kept
        }
    }

    . "$PSScriptRoot/RedisHost/Listeners.ps1"

    Context 'with a replica, bound to the only address of its host' {
        BeforeAll {
            $address = $Machine.Address
            $server = Start-HostServer primary 6405 "bind $address", 'protected-mode no', 'min-replicas-to-write 1'
            $null = Start-HostServer replica 6406 'bind *', 'protected-mode no', "replicaof $address 6405"

            function Assert-Serving([string] $Name) {
                Wait-Until { (redis-cli -h $address -p 6405 RPUSH written $Name) -match '^\d+$' } -TimeoutSeconds 60 `
                    -Because 'the replica is connected'
                Wait-Until { $Name -in (redis-cli -h $address -p 6406 LRANGE written 0 -1) } -Because 'the replica has the write'
                redis-cli -h $address -p 6405 CONFIG GET min-replicas-to-write | Should -Be min-replicas-to-write, 1
            }
        }

        It 'is imported, restarted and exported, and its replica follows' {
            Assert-Serving first
            $access = New-AccessTest $Machine redis 6405
            Import-Server $server | Should -BeLike '*Purging the package redis-tools*Replicas reconnect*'
            Assert-Serving imported
            Assert-Access $access
            $null = Restart-AppVersion primary -ObserveSec 0 @On 6>$null
            Assert-Serving restarted
            $null = Export-AppVersion primary @On 6>$null
            Assert-Serving exported
            Assert-Access $access

            redis-cli -h $address -p 6405 LRANGE written 0 -1 | Should -Be first, imported, restarted, exported
            Get-HostListener $server | Should -BeLike "*${address}:6405*"
        }

        It 'is refused once a Sentinel of another user monitors it' {
            $null = Invoke-Host $Machine "printf '%s\n' 'port 26405' 'sentinel monitor m $address 6405 1' >/run/sentinel.conf
                systemd-run --unit sentinel redis-sentinel /run/sentinel.conf"
            Wait-Until { redis-cli -h $address -p 6405 PUBSUB CHANNELS } -Because 'Sentinel subscribes'

            { Import-Server @{ Name = 'watched'; Unit = $server.Unit } } | Should -Throw '*must run as redis*'
            { Import-Server @{ Name = 'sentinel'; Unit = 'sentinel' } } | Should -Throw '*Name the server*'
        }
    }

    Context 'with only a TLS port, which requires client certificates since a change at run time' {
        It 'is imported, upgraded and exported' {
            $server = Start-HostServer onlytls 6407 ($Tls + 'port 0', 'tls-port 6407', 'requirepass secret')
            $server.Login = "$TlsClient --no-auth-warning -a secret"
            Send-Local $server 'CONFIG SET tls-auth-clients yes', 'RPUSH written host' | Should -Be OK, 1

            $null = Import-Server $server
            Publish-Successor $server
            $null = Switch-Server onlytls 2.0
            Send-Local $server 'RPUSH written upgraded' | Should -Be 2
            $null = Export-AppVersion onlytls @On 6>$null

            Send-Local $server 'LRANGE written 0 -1', 'CONFIG GET port', 'CONFIG GET tls-auth-clients' |
                Should -Be host, upgraded, port, 0, tls-auth-clients, yes
        }
    }

    Context 'with a socket that only its folder protects' {
        BeforeAll { $server = Start-HostServer closed 6408 'unixsocket /var/lib/redis/closed/s', 'unixsocketperm 777' }

        It 'is refused, and keeps running' {
            { Import-Server $server } | Should -Throw '*keeps other users from*'

            Invoke-Host $Machine "systemctl is-active $($server.Unit)" | Should -Be active
        }

        It 'does not return to a configuration with another folder, once it is imported without the socket' {
            $null = Invoke-Host $Machine "sed -i /^unixsocket/d /etc/redis/redis-closed.conf; systemctl restart $($server.Unit)"
            $null = Import-Server $server
            $null = Invoke-Host $Machine 'redis-cli -p 6408 SET key kept; echo dir /var/lib/redis >>/etc/redis/redis-closed.conf'

            { Export-AppVersion closed @On 6>$null } | Should -Throw '*Restore these lines: dir /var/lib/redis/closed*'
        }

        It 'gets a new unit after a purge' {
            $null = Invoke-Host $Machine 'rm /etc/redis/redis-closed.conf'

            $null = Export-AppVersion closed @On 6>$null

            Invoke-Host $Machine 'systemctl is-active closed-1.0; redis-cli -p 6408 GET key' | Should -Be active, kept
        }
    }

    Context 'with clients on other hosts' {
        BeforeAll {
            $null = New-RedisRelease open 1.0 6409 | Publish-AppVersion -Node $Node | Wait-AppUpgrade -ErrorAction Stop 6>$null
            $copy = '/bin/bash', '-ec', '[ $VM_PHASE != final ] || eval "$BEFORE_FINAL"; exec recipe/copy.sh'
            $release = New-RedisRelease open 2.0 6409 @{ MigrateHook = $copy; MaxPause = '0:01:00' }
            Invoke-DemoPython cutover.redis.sample "redis://$($Machine.Address):6409" 1
            $compare = @{ Application = 'open'; Node = $Node; Data = $true; ErrorAction = 'Stop'; WarningAction = 'Ignore' }

            function Send-Remote([string[]] $Command) { $Command | redis-cli -h $Machine.Address -p 6409 }

            function Get-Setup {
                Send-Remote 'CONFIG GET *', 'ACL LIST' | Sort-Object
                (Send-Remote 'INFO replication') -match '^(role|connected_slaves):'
            }

            # Returns the action's output. Every request must succeed, unless a switch closes its connection.
            function Invoke-UnderRemoteWriter([scriptblock] $Work, [int] $Switches = 0) {
                $key, $results = (New-Guid), [Collections.Generic.List[object]]::new()
                $client = Invoke-VmTestClient $Machine (New-Request 6409 "RPUSH $key NUMBER") -During { $results.Add((& $Work)) }
                $client.Failed | Should -BeLessOrEqual $Switches -Because "$($client.Errors)"
                (Send-Remote "LRANGE $key 0 -1") | Where-Object { $_ -in $client.Acknowledged } | Should -Be $client.Acknowledged
                $results
            }
        }

        It 'is rehearsed on a writable, detached copy' {
            $before = Get-Setup
            $check = {
                $commands = 'SET shadow 1', 'STRLEN sample:bulk:0:999', 'SCARD sample:set:600'
                Invoke-VmGuest open $_.Version -Node $_.Node -Command redis-cli, '-p', 6409 -InputLine $commands |
                    Should -Be OK, 1000, 600
            }

            $result = Invoke-UnderRemoteWriter { $Node | Test-AppRelease $release.Path -Rehearse -Check $check -ErrorAction Stop }

            $result.Passed | Should -BeTrue
            $result.Note | Should -BeLike 'Replicates to*'
            $result.EstimatedPause | Should -BeGreaterThan ([timespan]::Zero)
            $result.EstimatedPause | Should -BeLessThan $result.Duration
            $result.DiskBytes | Should -BeGreaterThan 500KB
            Get-AppShadow -Node $Node | Should -BeNullOrEmpty
            Send-Remote 'EXISTS shadow' | Should -Be 0
            Get-Setup | Should -Be $before
        }

        It 'gets its settings back after Ctrl-C in a rehearsal by logical copy' {
            $before = Get-Setup
            $null = Set-AppSetting open BEFORE_FINAL 'sleep 600' -Node $Node 3>$null
            $null = Set-AppSetting open REDIS_COPY logical -Node $Node 3>$null
            $run = Start-InSession { Test-AppRelease $args[0] -Rehearse -Node $args[1] } -ArgumentList $release.Path, $Node.Name
            Wait-Until { (Get-AppShadow -Node $Node).Phase -eq 'FinalCopy' } -TimeoutSeconds 180 -Because 'the final copy waits'
            Send-Remote 'CONFIG GET aof-use-rdb-preamble' | Should -Contain no

            $run.Stop()

            Wait-Until { -not (Get-AppShadow -Node $Node) } -TimeoutSeconds 120 -Because 'the shadow is removed'
            Get-Setup | Should -Be $before
        }

        It 'names the open connections in the plan of its switch' {
            $null = Set-AppSetting open BEFORE_FINAL true -Node $Node 3>$null
            $null = Set-AppSetting open REDIS_COPY auto -Node $Node 3>$null
            $null = $release | Publish-AppVersion -Node $Node | Wait-AppUpgrade -ErrorAction Stop 3>$null 6>$null
            $client = [Net.Sockets.TcpClient]::new($Machine.Address, 6409)
            try {
                $client.GetStream().Write([Text.Encoding]::ASCII.GetBytes("CLIENT SETNAME billing`r`n"))
                Get-SwitchPlan open 2.0 $Node | Should -Match 'will be closed:\s+1 from 10\.77\.\d+\.254 \(billing\)'
            }
            finally { $client.Dispose() }
        }

        It 'has a waiting copy that is compared on request' {
            $null = Switch-AppVersion open 2.0 -CopyOnly @On 6>$null

            (Invoke-UnderRemoteWriter { Compare-AppVersion @compare }).Items | Should -BeGreaterThan 0
            (Compare-AppVersion @compare).Coverage | Should -Be 1
        }

        It 'aborts that cutover after a difference' {
            $guest = @{ Application = 'open'; Version = '2.0'; Node = $Node; Command = 'redis-cli', '-p', 6409 }
            $plant = 'CONFIG SET replica-read-only no', 'SET sample:empty wrong', 'CONFIG SET replica-read-only yes'
            $null = Invoke-VmGuest @guest -InputLine $plant 3>$null

            { Compare-AppVersion @compare } | Should -Throw '*db0 "sample:empty": length 5 instead*' -ErrorId 'CopyDiffers*'

            Wait-Until -TimeoutSeconds 120 -Because 'the cutover is aborted' {
                'master' -in (Invoke-VmGuest @guest -InputLine ROLE 2>$null 3>$null)
            }
        }

        It 'is upgraded without a loss, and its stale version cannot be compared' {
            $before = Invoke-DemoPython cutover.redis.digest "redis://$($Machine.Address):6409" sample:

            $null = Invoke-UnderRemoteWriter -Switches 1 { Switch-Server open 2.0 }

            Invoke-DemoPython cutover.redis.digest "redis://$($Machine.Address):6409" sample: | Should -Be $before
            { Compare-AppVersion @compare } | Should -Throw '*does not replicate to the older*' -ErrorId 'ComparisonUnavailable*'
            (Get-AppTraffic open -Node $Node).RollbackWarning | Should -BeNullOrEmpty
        }

        It 'is rolled back, and names a key that someone has written to the stale version' {
            $plant = 'CONFIG SET min-replicas-to-write 0', 'SET sample:empty wrong'
            Invoke-VmGuest open 1.0 -Node $Node -Command 'redis-cli', '-p', 6409 -InputLine $plant 3>$null | Should -Be OK, OK

            $result = Switch-AppVersion open 1.0 @On 6>$null

            "$($result.Verification.Repaired)" | Should -BeLike '*sample:empty*'
        }
    }

    # The final copy has the pre-copy's hook, and a server case kills the pre-copy.
    It 'passes Test-VmCutover with each of its hooks' {
        $folders = '1.0', '2.0' | ForEach-Object { (New-RedisRelease conformance $_ 6379).Path }
        $test = @{
            Write  = New-Request 6379 'RPUSH written NUMBER'
            Delete = New-Request 6379 'LREM written 0 NUMBER'
            Read   = { param($address) redis-cli -e -h $address LRANGE written 0 -1 }
        }

        Assert-CutoverHook $Machine $folders $test -Phase check, deactivate, final, activate, cleanup
    }

    . "$PSScriptRoot/RedisHost/DataPaths.ps1"
}
