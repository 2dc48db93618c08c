# Debian's Redis is imported, restarted, upgraded, rolled back and exported while a local client writes. The node has no systemd.
# The tests of a block build on each other.

BeforeAll {
    . "$PSScriptRoot/RedisNode.ps1"
    Start-RedisNode
    $quiet = @{ Node = $Node; Force = $true; ErrorAction = 'Stop'; WarningAction = 'SilentlyContinue' }

    function Invoke-Host([string] $Command) { Invoke-VmTestbedCommand $Machine $Command }

    # Starts a server with Debian's configuration and further lines, as the package's init script does.
    function Start-HostServer([hashtable] $App, [string[]] $Config) {
        $name = $App.Name
        $lines = "port $($App.Port)", "dir /var/lib/$name" + $Config
        Set-Content "$($Machine.Folder)/tmp/$name.conf" (@(Get-Content /etc/redis/redis.conf) + $lines)
        $App.Start = "setpriv --reuid redis --regid redis --init-groups redis-server /etc/redis/$name.conf"
        $null = Invoke-Host "install -d -o redis -g redis -m 750 /var/lib/$name /var/log/redis /run/redis-$name &&
            install -o redis -g redis -m 640 /tmp/$name.conf /etc/redis && $($App.Start) &&
            timeout 60 sh -c 'until redis-cli -p $($App.Port) PING 2>&1 | grep -qE PONG\|NOAUTH; do sleep 0.05; done'"
    }

    function Send-Local([hashtable] $App, [string[]] $Command, [string] $Via = "-p $($App.Port)") {
        Set-Content "$($Machine.Folder)/tmp/commands" $Command
        Invoke-Host "timeout 120 redis-cli $Via $($App['Login']) </tmp/commands" | Where-Object { $_ }
    }

    # Runs an action while a client appends numbers, one per connection, and checks that the server has each acknowledged one.
    function Invoke-UnderLoad([hashtable] $App, [scriptblock] $Action) {
        $key = New-Guid
        $file = "$($Machine.Folder)/tmp/$key"
        Set-Content "$file.sh" "until [ -e /tmp/$key.stop ]; do
            n=`$((n + 1)); echo `$n `$(redis-cli -p $($App.Port) $($App['Login']) RPUSH $key `$n 2>&1); sleep 0.02
            done; echo end"
        $null = Invoke-Host "touch /tmp/$key; setsid timeout 600 sh /tmp/$key.sh >/tmp/$key 2>&1 </dev/null &"
        try {
            Wait-Until { Get-Content $file } -Because 'the client writes'
            $null = & $Action
        }
        finally { $null = New-Item "$file.stop" }
        Wait-Until { (Get-Content $file) -eq 'end' } -TimeoutSeconds 120 -Because 'the client stops'
        $lines = @(Get-Content $file)
        $lines -match 'Could not connect' | Should -BeNullOrEmpty
        $stored = Send-Local $App "LRANGE $key 0 -1"
        $acknowledged = $lines -match '^\d+ \d+$' -replace ' .*'
        $acknowledged | Should -Not -BeNullOrEmpty
        $acknowledged | Where-Object { $_ -notin $stored } | Should -BeNullOrEmpty
    }

    function Import-Cache([hashtable] $App) {
        Import-AppVersion $App.Name -Recipe redis -Port $App.Port -Version 1.0 -Path "$TestDrive/$($App.Name)" @quiet 6>$null
    }

    function Publish-Copy([hashtable] $App) {
        Copy-Item "$TestDrive/$($App.Name)" "$TestDrive/$($App.Name)-2" -Recurse
        $null = Invoke-Host "mkdir -p /var/lib/disk-$($App.Name)"
        $null = Set-AppFolder $App.Name Disk "/var/lib/disk-$($App.Name)" -Node $Node -ErrorAction Stop
        $null = New-AppRelease "$TestDrive/$($App.Name)-2" $App.Name 2.0 -Recipe redis -User redis -Port "tcp/$($App.Port)" `
            -Force -MigrationStart Manual -Environment @{ REDIS_BIN = Get-ProgramFolder redis 2.0 } |
            Publish-AppVersion -Node $Node
        $null = Wait-AppUpgrade $App.Name 2.0 -Node $Node -TimeoutSeconds 180 -ErrorAction Stop 6>$null
    }

    function Assert-Local([hashtable] $App) {
        timeout 5 redis-cli -h $Machine.Address -p $App.Port PING 2>&1 | Should -BeLike '*Could not connect*'
    }

    function Get-HostProcess([hashtable] $App) { Invoke-Host "ss -Hltnp 'sport = :$($App.Port)'" | Select-String '-server' }
}

AfterAll { Stop-RedisNode }

Describe "Debian's Redis with its stock configuration" -Tag DataSafety {
    BeforeAll {
        $app = New-RedisApplication
        Start-HostServer $app
        $null = Send-Local $app 'CONFIG SET maxmemory 100mb', 'ACL SETUSER late on >hidden ~* +get', 'SET key kept'
        $folder = Invoke-Host "stat -c %i /var/lib/$($app.Name)"

        function Assert-Same([long] $Memory = 100MB) {
            $read = 'appendonly', 'appendfsync', 'save', 'maxmemory' | ForEach-Object { "CONFIG GET $_" }
            (Send-Local $app ($read + 'AUTH late hidden', 'GET key')) -join ' ' |
                Should -Be "appendonly no appendfsync everysec save 3600 1 300 100 60 10000 maxmemory $Memory OK kept"
            Assert-Local $app
        }
    }

    It 'is imported in place, and cannot be started a second time' {
        Invoke-UnderLoad $app { Import-Cache $app }

        Assert-Same
        Get-HostProcess $app | Should -BeNullOrEmpty
        Get-Content "$TestDrive/$($app.Name)/redis.conf" | Should -Not -Match '^user '
        { Invoke-Host $app.Start } | Should -Throw '*taken-over-by-versionmanager*'
    }

    It 'is restarted, upgraded and rolled back' {
        Publish-Copy $app

        Invoke-UnderLoad $app {
            Restart-AppVersion $app.Name @quiet 6>$null
            Switch-Cache $app 2.0
            Assert-Same
            Switch-Cache $app 1.0
        }

        Assert-Same
    }

    It 'returns to its own configuration and folder, with the changes made since' {
        $null = Send-Local $app 'CONFIG SET maxmemory 200mb'

        Invoke-UnderLoad $app { Export-AppVersion $app.Name @quiet 6>$null }

        Assert-Same -Memory 200MB
        Get-HostProcess $app | Should -Not -BeNullOrEmpty
        Invoke-Host "stat -c %i /var/lib/$($app.Name); ls /var/lib/$($app.Name)" | Should -Be $folder, dump.rdb
    }
}

Describe 'A Redis with a password and a socket, and without persistence' -Tag DataSafety {
    BeforeAll {
        $app = New-RedisApplication
        $socket = "/run/redis-$($app.Name)/server.sock"
        $app.Login = "--no-auth-warning -a 'long `"secret`"'"
        Start-HostServer $app 'save ""', 'requirepass "long \"secret\""', "unixsocket $socket", 'unixsocketperm 770'
        $null = Send-Local $app 'SET key kept'

        function Assert-Same([string] $Folder) {
            Send-Local $app 'GET key', 'CONFIG GET appendonly' -Via "-s $socket" | Should -Be kept, appendonly, no
            Invoke-Host "stat -L -c '%U %a' $socket; redis-cli -s $socket PING" | Select-Object -First 2 |
                Should -Be 'redis 770', 'NOAUTH Authentication required.'
            Invoke-Host "find $Folder -name '*.rdb'" | Should -BeNullOrEmpty
            Assert-Local $app
        }
    }

    It 'keeps its keys through an import and a restart, and leaves no snapshot' {
        Invoke-UnderLoad $app {
            Import-Cache $app
            Restart-AppVersion $app.Name @quiet 6>$null
        }

        Assert-Same "/var/lib/$($app.Name)"
        Get-ChildItem "$TestDrive/$($app.Name)" -File | Select-String 'long ' | Should -BeNullOrEmpty
    }

    It "disconnects the socket's subscribers at the upgrade" {
        Publish-Copy $app
        $log = "$($Machine.Folder)/tmp/subscriber"
        $null = Invoke-Host "touch /tmp/subscriber
            setsid timeout 600 redis-cli -s $socket $($app.Login) SUBSCRIBE news >/tmp/subscriber 2>&1 </dev/null &"
        Wait-Until { (Send-Local $app 'PUBSUB CHANNELS') -eq 'news' } -Because 'the client subscribes'

        $null = Switch-Cache $app 2.0

        Wait-Until { (Get-Content $log) -match 'closed|reset' } -Because 'the client is disconnected'
        Assert-Same "/var/lib/disk-$($app.Name)"
    }

    It 'is exported in the later version, and the earlier one stays down' {
        Invoke-UnderLoad $app { Export-AppVersion $app.Name @quiet 6>$null }

        $data = "/var/lib/disk-$($app.Name)/$($app.Name)-2.0"
        Assert-Same $data
        Send-Local $app 'CONFIG GET dir', 'CONFIG REWRITE', 'ACL SAVE' | Should -Be dir, $data, OK, OK
        Get-HostProcess $app | Should -Not -BeNullOrEmpty
        { Invoke-Host $app.Start } | Should -Throw '*taken-over-by-versionmanager*'
    }
}

Describe 'The import of a Redis' -Tag DataSafety {
    It 'keeps a module with a name that Redis 8 ships' {
        $app = New-RedisApplication
        cc -shared -fPIC '-DNAME="bf"' -o "$($Machine.Folder)/tmp/bf.so" "$PSScriptRoot/redis-module.c"
        $null = Invoke-Host 'install /tmp/bf.so /etc/bf.so'
        Start-HostServer $app 'loadmodule /etc/bf.so'

        $null = Import-Cache $app

        Send-Local $app 'MODULE LIST' | Should -Contain bf
    }
}
