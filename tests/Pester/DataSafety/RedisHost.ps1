# The host of RedisHost.Tests.ps1, its servers and their clients. A server is a hashtable from Start-HostServer.

$script:Tls = 'tls-cert-file /etc/redis/tls.crt', 'tls-key-file /etc/redis/tls.key', 'tls-ca-cert-file /etc/redis/tls.crt',
    'tls-auth-clients no'
$script:TlsClient = '--tls --cacert /etc/redis/tls.crt --cert /etc/redis/tls.crt --key /etc/redis/tls.key'

function Start-RedisHost {
    $script:Machine = New-VmTestbed -Name "redis-host-$PID" -Nodes 1 -Systemd -Temporary
    $script:Node = $Machine | Connect-VmNode
    $null = $Node | Install-VmNode -DaemonPath (Get-BuiltFile 'vmproxy/vmproxy')
    $script:On = @{ Node = $Node; Force = $true; ErrorAction = 'Stop'; WarningAction = 'SilentlyContinue' }
    $null = Invoke-Host $Machine 'cd /etc/redis; install -d -o redis -g redis /var/lib/redis /var/log/redis
        openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=cache -keyout tls.key -out tls.crt; chown redis tls.key'
}

function Stop-RedisHost {
    if ($script:Node) { $Node | Disconnect-VmNode }
    Remove-VmTestbed -Name "redis-host-$PID"
}

# Starts a server with Debian's configuration and further lines, in Debian's template unit or as its init script does.
function Start-HostServer([string] $Name, [int] $Port, [string[]] $Config = @(), [switch] $WithoutUnit) {
    $server = @{ Name = $Name; Port = $Port; Data = "/var/lib/redis/$Name"; Login = '' }
    $file = "/etc/redis/redis-$Name.conf"
    $lines = "port $Port", "dir $($server.Data)", 'logfile ""', 'pidfile ""', 'repl-diskless-sync-delay 0' + $Config
    Set-Content "$($Machine.Folder)/tmp/$Name.conf" (@(Get-Content /etc/redis/redis.conf) + $lines)
    if ($WithoutUnit) { $server.Start = "setpriv --reuid redis --regid redis --init-groups redis-server $file" }
    else { $server.Unit, $server.Start = "redis-server@$Name", "systemctl start redis-server@$Name" }
    $folders = $server.Data, ($WithoutUnit ? "/run/redis-$Name" : '')
    $null = Invoke-Host $Machine "install -d -o redis -g redis -m 750 $folders
        install -o redis -g redis -m 640 /tmp/$Name.conf $file; $($server.Start)
        timeout 60 sh -c 'until ss -Hltn sport = :$Port | grep -q .; do sleep 0.05; done'"
    $server
}

# Returns the warnings as one text.
function Import-Server([hashtable] $Server) {
    $source = $Server['Unit'] ? @{ Unit = $Server.Unit } : @{ Port = $Server.Port }
    $null = Import-AppVersion $Server.Name -Recipe redis @source -Version 1.0 -Path "$TestDrive/$($Server.Name)" @On `
        -WarningVariable warnings 6>$null
    "$warnings"
}

# 1.0 is Debian's Redis. 2.0 is Valkey if micromamba is installed.
function New-RedisRelease([string] $Name, [version] $Version, [int[]] $Port, [hashtable] $With = @{}) {
    $folder = New-Item -ItemType Directory "$TestDrive/$Name-$Version" -Force
    if (-not (Test-Path "$folder/redis.conf")) {
        Set-Content "$folder/redis.conf" "port $Port", 'protected-mode no', 'repl-diskless-sync-delay 0'
    }
    New-AppRelease $folder $Name $Version -Recipe redis -Port ($Port -replace '^', 'tcp/') -MigrationStart Manual -Force `
        -Environment @{ REDIS_BIN = Get-ProgramFolder redis $Version } @With
}

# Publishes a copy of the imported release as 2.0.
function Publish-Successor([hashtable] $Server, [int[]] $Port = $Server.Port) {
    $name = $Server.Name
    Copy-Item "$TestDrive/$name" "$TestDrive/$name-2.0" -Recurse
    $null = Invoke-Host $Machine "mkdir /var/lib/disk-$name"
    $null = Set-AppFolder $name Disk "/var/lib/disk-$name" -Node $Node -ErrorAction Stop
    $null = New-RedisRelease $name 2.0 $Port @{ User = 'redis'; MaxPause = '0:01:00' } | Publish-AppVersion -Node $Node |
        Wait-AppUpgrade -TimeoutSeconds 180 -ErrorAction Stop 3>$null 6>$null
}

# Returns when the switch has been cleaned up.
function Switch-Server([string] $Name, [version] $Version) {
    $null = Switch-AppVersion $Name $Version @On 6>$null
    Wait-Until { (Get-AppTraffic $Name -Node $Node).Cutover.State -ne 'Running' } -TimeoutSeconds 120 `
        -Because 'the switch is cleaned up'
}

function Send-Local([hashtable] $Server, [string[]] $Command) {
    Set-Content "$($Machine.Folder)/tmp/commands" $Command
    Invoke-Host $Machine "timeout 120 redis-cli -p $($Server.Port) $($Server.Login) </tmp/commands" | Where-Object { $_ }
}

function Assert-Local([hashtable] $Server) {
    timeout 5 redis-cli -h $Machine.Address -p $Server.Port PING 2>&1 | Should -BeLike '*Could not connect*'
}

# The sockets at which a process of the host, and not of a guest, serves the port.
function Get-HostListener([hashtable] $Server) { @(Invoke-Host $Machine "ss -Hltnp sport = :$($Server.Port)") -match '-server' }

# Runs an action while a client on the host appends numbers, one per connection, and checks that each acknowledged one is kept.
function Invoke-UnderLocalWriter([hashtable] $Server, [scriptblock] $Action) {
    $key = New-Guid
    $log = New-Item "$($Machine.Folder)/tmp/$key"
    Set-Content "$log.sh" "until [ -e /tmp/$key.stop ]; do
        n=`$((n + 1)); echo `$n `$(redis-cli -p $($Server.Port) $($Server.Login) RPUSH $key `$n 2>&1); sleep 0.05
        done; echo end"
    $null = Invoke-Host $Machine "setsid timeout 600 sh /tmp/$key.sh >/tmp/$key 2>&1 </dev/null &"
    try {
        Wait-Until { Get-Content $log } -Because 'the client writes'
        $null = & $Action
    }
    finally { $null = New-Item "$log.stop" }
    Wait-Until { (Get-Content $log) -eq 'end' } -TimeoutSeconds 120 -Because 'the client stops'
    $lines = @(Get-Content $log)
    # A reset follows an accepted connection that the pause has closed. A slow client gets it before its connect returns.
    $lines -match 'Could not connect' -notmatch 'reset by peer' | Should -BeNullOrEmpty
    $stored = Send-Local $Server "LRANGE $key 0 -1"
    $acknowledged = $lines -match '^\d+ \d+$' -replace ' .*'
    $acknowledged | Should -Not -BeNullOrEmpty
    $acknowledged | Where-Object { $_ -notin $stored } | Should -BeNullOrEmpty
}

# A request for Invoke-VmTestClient, with its number in place of NUMBER. Starting redis-cli for each would keep a core busy.
function New-Request([int] $Port, [string] $Command) {
    $request = {
        param([string] $Address, [long] $Value)
        [Threading.Thread]::Sleep(30)
        $client = [Net.Sockets.TcpClient]::new($Address, 'PORT' -as [int])
        try {
            $null = $client.Client.Send([Text.Encoding]::ASCII.GetBytes('COMMAND'.Replace('NUMBER', "$Value") + "`r`n"))
            [IO.StreamReader]::new($client.GetStream()).ReadLine() -like ':*'
        }
        finally { $client.Dispose() }
    }
    [scriptblock]::Create("$request".Replace('PORT', "$Port").Replace('COMMAND', $Command))
}
