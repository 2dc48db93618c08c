# The Redis driver (see ../README.md). Each node is an independent store.

function Initialize-RedisNode {
    param([pscustomobject] $Demo)
    $Demo.Driver.Password = $Demo.WithoutCutover ? '' : [guid]::NewGuid().ToString('N')
    if ($Demo.WithoutCutover) { return }
    $secret = [Net.NetworkCredential]::new('', $Demo.Driver.Password).SecurePassword
    Set-AppSetting $Demo.Application REDIS_PASSWORD -Secret $secret -Node $Demo.VmNodes
}

function Get-RedisRelease {
    param([pscustomobject] $Demo, [version] $Version, [string] $Tree)
    # The limit is never reached. It tells clients which release serves them.
    Set-Content "$Tree/redis.conf" "maxmemory $(32 * $Version.Major)gb"
    $programs = Get-DemoProgram -Demo $Demo -Version $Version
    if (-not $Demo.WithoutCutover) { return @{ Recipe = 'redis'; Environment = @{ REDIS_BIN = $programs } } }

    Add-Content "$Tree/redis.conf" 'protected-mode no', 'dir /var/lib/cache', 'appendonly yes'
    Copy-Item "$PSScriptRoot/copy-missing-keys.sh" $Tree
    @{
        Start = "$programs/redis-server", 'redis.conf'; Port = 'tcp/6379'; State = '/var/lib/cache'
        HealthHook = '/usr/bin/redis-cli', 'ping'; MigrateHook = './copy-missing-keys.sh'
        Environment = @{ ACCEPT_FINDINGS = 'Loss' }
    }
}

function Get-RedisEndpoint {
    param([pscustomobject] $Demo)
    foreach ($node in $Demo.Hosts) {
        @{ address = $node.Address; port = 6379; store = $node.Name; options = @{ password = $Demo.Driver.Password } }
    }
}

function Get-RedisUrl {
    param([pscustomobject] $Demo)
    if ($Demo.Driver['Topology']) { return Get-RedisPrimaryUrl -Demo $Demo }
    Get-RedisEndpoint -Demo $Demo | ForEach-Object { "redis://:$($_.options.password)@$($_.address):$($_.port)" }
}

function Get-RedisDigest {
    param([pscustomobject] $Demo)
    $number = 0
    foreach ($url in Get-RedisUrl -Demo $Demo) {
        $number++
        Invoke-DemoPython cutover.redis.digest $url 'sample:' | ForEach-Object { "store ${number}: $_" }
    }
}

function Set-RedisData {
    param([pscustomobject] $Demo, [int] $Megabytes)
    $options = @(if ($Demo.Driver['Crashes']) { '--crashes' })
    foreach ($url in Get-RedisUrl -Demo $Demo) { Invoke-DemoPython cutover.redis.sample $url $Megabytes @options }
    $Demo.Driver.Digest = Get-RedisDigest -Demo $Demo
}

function Assert-RedisData {
    param([pscustomobject] $Demo)
    $differences = Compare-Object $Demo.Driver.Digest (Get-RedisDigest -Demo $Demo) |
        ForEach-Object { "$($_.SideIndicator -eq '<=' ? 'expected' : 'found') $($_.InputObject)" }
    if ($differences) { throw "The sample data has changed:`n$($differences -join "`n")" }
}
