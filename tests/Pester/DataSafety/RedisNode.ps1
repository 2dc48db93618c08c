# One node that runs releases of the redis recipe. Each application has a port of its own.

Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
Import-Module (Join-Path $PSScriptRoot '../../../scripts/cutover/VersionManager.Cutover.psm1')
Import-TestedModule
$script:LastPort = 6400

function Start-RedisNode {
    $script:Machine = New-VmTestbed -Name "redis-$PID" -Nodes 1 -Temporary
    $script:Node = $script:Machine | Connect-VmNode
    $null = $script:Node | Install-VmNode -DaemonPath (Get-BuiltFile 'vmproxy/vmproxy')
}

function Stop-RedisNode {
    $script:Node | Disconnect-VmNode
    Remove-VmTestbed -Name "redis-$PID"
}

function New-RedisApplication { @{ Name = "cache$((++$script:LastPort))"; Port = $script:LastPort } }

# Publishes a version and waits until it runs. 1.x is Debian's Redis. 2.x is Valkey if micromamba is installed.
function Publish-Cache {
    param([hashtable] $App, [version] $Version, [string[]] $Config = @(), [hashtable] $With = @{}, [switch] $NoWait)
    $folder = (New-Item -ItemType Directory "$TestDrive/$($App.Name)-$Version" -Force).FullName
    Set-Content "$folder/redis.conf" (@("port $($App.Port)") + $Config)
    $parameters = @{
        Recipe = 'redis'; Port = "tcp/$($App.Port)"; MigrationStart = 'Manual'
        Environment = @{ REDIS_BIN = Get-ProgramFolder redis "$($Version.Major).0" }
    }
    foreach ($name in $With.Keys) { $parameters[$name] = $With[$name] }
    foreach ($name in 'Recipe', 'MigrationStart') { if (-not $parameters[$name]) { $parameters.Remove($name) } }
    $null = New-AppRelease $folder $App.Name $Version @parameters | Publish-AppVersion -Node $script:Node
    if ($NoWait) { return }
    $null = Wait-AppUpgrade $App.Name $Version -Node $script:Node -TimeoutSeconds 180 -ErrorAction Stop 6>$null
}

# Returns the result. The pause limit is generous, so that a busy machine does not abort the cutover.
function Switch-Cache([hashtable] $App, [version] $Version, [hashtable] $With = @{}) {
    $options = @{ MaxPause = [timespan]::FromMinutes(1); Force = $true; ErrorAction = 'Stop'; WarningAction = 'SilentlyContinue' }
    foreach ($name in $With.Keys) { $options[$name] = $With[$name] }
    Switch-AppVersion $App.Name $Version -Node $script:Node @options 6>$null
}

# Chooses the logical copy even where replication would work.
function Set-RedisCopy([hashtable] $App, [ValidateSet('auto', 'logical')] [string] $Method) {
    $null = Set-AppSetting $App.Name REDIS_COPY $Method -Node $script:Node -WarningAction SilentlyContinue
}

function Restart-Cache([hashtable] $App, [version] $Version) {
    $null = Stop-AppVersion $App.Name $Version -Node $script:Node -NotObsolete -Force -ErrorAction Stop 3>$null
    $null = New-VmGuest $App.Name $Version -Node $script:Node -ErrorAction Stop
}

# Sends commands as a client on another host does.
function Send-Cache([hashtable] $App, [string[]] $Command) {
    $Command | timeout 120 redis-cli -h $script:Machine.Address -p $App.Port | Where-Object { $_ }
}

# Sends commands from inside a version's guest.
function Send-RedisGuest([hashtable] $App, [version] $Version, [string[]] $Command) {
    Invoke-VmGuest $App.Name $Version -Node $script:Node -Command redis-cli, '-p', $App.Port -InputLine $Command 3>$null |
        ForEach-Object { "$_" } | Where-Object { $_ }
}
