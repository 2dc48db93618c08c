# Runs the redis recipe's scripts against two servers on loopback ports, without a daemon.

Import-Module (Join-Path $PSScriptRoot '../VersionManager.Testing')
Import-Module (Join-Path $PSScriptRoot '../../../scripts/cutover/VersionManager.Cutover.psm1')
$script:Recipe = "$TestDrive/recipe"
Copy-Item "$PSScriptRoot/../../../module/recipes/redis" $script:Recipe -Recurse
$null = New-Item -ItemType SymbolicLink "$script:Recipe/bin/$(uname -m)/vmrecipe" -Target (Get-BuiltFile vmproxy/vmrecipe) -Force
$script:Processes = [Collections.Generic.List[Diagnostics.Process]]::new()
$script:Programs = @{}
$script:AwkwardSecret = 'a "b\c'' $(d) &' + "`u{e9}"

# Describes a server. Release 1.0 is Debian's Redis, 2.0 is Valkey, and 3.0 is Redis 8.
function New-Server([version] $Release = '1.0', [string[]] $Config = @(), [string] $Secret = $script:AwkwardSecret) {
    $folder = Join-Path $TestDrive "$([guid]::NewGuid()) x"
    $null = New-Item -ItemType Directory "$folder/state/0"
    Set-Content "$folder/redis.conf" ($Config -join "`n") -NoNewline
    $port = Get-FreePort
    $script:Programs[$Release] ??= Get-ProgramFolder redis $Release
    @{
        Folder = $folder; Port = $port; Password = $Secret
        Environment = @{
            VM_PATH = $folder; VM_STATE = "$folder/state/0"; VM_ADDRESS = '127.0.0.1'; VM_PREDECESSOR_ADDRESS = '127.0.0.1'
            REDIS_PORT = $port; REDIS_PASSWORD = $Secret; REDIS_BIN = $script:Programs[$Release]
        }
    }
}

function Get-Assignment([hashtable] $Environment) { $Environment.Keys | ForEach-Object { "$_=$($Environment[$_])" } }

function Start-Background([string] $Log, [string[]] $Command) {
    $arguments = @('-c', 'exec setsid "$@" >>"$0" 2>&1', $Log) + $Command
    $script:Processes.Add([Diagnostics.Process]::Start('sh', [string[]]$arguments))
    $script:Processes[-1]
}

# Kills each process's session. Kill($true) would skip a descendant that has the id of an earlier child of this process: .NET
# takes that id for exited until the earlier Process is disposed. Ids wrap around within minutes in CI.
function Stop-Background([Diagnostics.Process[]] $Process = $script:Processes) {
    # The id of one that has exited may belong to another session by now.
    $running = $Process.Where({ -not $_.HasExited })
    if (-not $running) { return }
    foreach ($each in $running) {
        $each.Kill()
        $each.WaitForExit()
    }
    Wait-Until -Because "the processes of the sessions $($running.Id) exit" {
        # Every state but zombie, which lasts until init reaps it.
        -not (pkill -KILL --echo --session ($running.Id -join ',') --runstates 'R,S,D,T,t')
    }
}

# Starts and activates servers. One that runs is killed first.
function Start-Server([hashtable[]] $Server, [switch] $Inactive) {
    foreach ($each in $Server) {
        if ($each['Process']) {
            Stop-Background $each.Process
            Wait-Until { $each.Port -notin (Get-TakenPort) } -Because 'the killed server exits'
        }
        $command = $each['Start'] ?? "$script:Recipe/start.sh"
        $each.Process = Start-Background "$($each.Folder)/log" (@('env') + (Get-Assignment $each.Environment) + $command)
    }
    foreach ($each in $Server) {
        Wait-Until -TimeoutSeconds 120 -Because 'the server starts' {
            if ($each.Process.HasExited) { throw (Get-Content "$($each.Folder)/log" -Raw) }
            (Send-Command $each PING 2>$null) -eq 'PONG'
        }
        if (-not $Inactive) { $null = Invoke-Script activate $each.Environment }
    }
}

# Starts two servers, and returns a cutover between them.
function Start-Pair([hashtable] $Source, [hashtable] $Target, [string] $Direction = 'forward') {
    Start-Server $Source, $Target
    @{ Source = $Source; Target = $Target; Direction = $Direction }
}

function Get-CliOption([hashtable] $Server) {
    '-p', $Server.Port
    if ($Server.Password) { '--no-auth-warning', '-a', $Server.Password }
}

function Send-Command([hashtable] $Server, [string[]] $Command) { $Command | & (Find-Program redis-cli) @(Get-CliOption $Server) }

function Get-Info([hashtable] $Server, [string] $Field) { @(Send-Command $Server INFO) -match "^${Field}:" -replace '^.*?:' }

function Get-Url([hashtable] $Server) { "redis://:$([uri]::EscapeDataString($Server.Password))@127.0.0.1:$($Server.Port)" }

function Add-SampleData([hashtable] $Server) { Invoke-DemoPython cutover.redis.sample (Get-Url $Server) 1 }

function Get-Digest([hashtable] $Server, [string] $Prefix) { Invoke-DemoPython cutover.redis.digest (Get-Url $Server) $Prefix }

# Returns a script's output, or throws its last line.
function Invoke-Script([string] $Name, [hashtable] $Environment) {
    $output = @(timeout 300 env @(Get-Assignment $Environment) "$script:Recipe/$Name.sh" 2>&1 | ForEach-Object { "$_" })
    if ($LASTEXITCODE) { throw "$Name.sh exited with ${LASTEXITCODE}: $($output | Select-Object -Last 1)" }
    $output
}

function Invoke-Phase([hashtable] $Cutover, [string[]] $Phase = ('check', 'precopy', 'final', 'cleanup'), [int] $Limit = 5000) {
    $older, $newer = $Cutover.Direction -eq 'forward' ? $Cutover['Source', 'Target'] : $Cutover['Target', 'Source']
    foreach ($name in $Phase) {
        $environment = $newer.Environment + @{
            VM_PHASE = $name; VM_DIRECTION = $Cutover.Direction; VM_CUTOVER_ID = '0123456789abcdef'; VM_MAX_PAUSE_MS = $Limit
            VM_MIGRATE_FROM = 'A'; VM_MIGRATE_TO = 'B'; VM_VERSION = $Cutover.Direction -eq 'forward' ? 'B' : 'A'
            VM_PREDECESSOR_STATE = "$($older.Folder)/state"
            REDIS_PREDECESSOR_PORT = $older.Port; REDIS_PREDECESSOR_PASSWORD = $older.Password
        }
        $inactive = @{ precopy = $Cutover.Target; final = $environment['VM_SHADOW'] ? $null : $Cutover.Source }[$name]
        if ($inactive -and -not $inactive['Start']) { $null = Invoke-Script deactivate $inactive.Environment }
        Invoke-Script ($name -in 'precopy', 'final' ? 'copy' : $name) $environment
    }
}

# Compares the servers after a crash of the target, so that only what reached its files counts.
function Assert-Copied([hashtable] $Cutover) {
    Get-Info $Cutover.Target role | Should -Be master
    Start-Server $Cutover.Target
    $expected = Get-Digest $Cutover.Source
    $expected | Should -Not -BeNullOrEmpty
    Get-Digest $Cutover.Target | Should -Be $expected
}
