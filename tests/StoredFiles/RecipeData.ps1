# One server of each recipe: its configuration and its client. The scripts beside it and the test of their hosts dot-source it.

Import-Module "$PSScriptRoot/../../scripts/cutover/VersionManager.Cutover.psm1"
# As in client.sh.
$password = 'stored-example'

$servers = @{
    redis      = @{ Secret = 'REDIS_PASSWORD'; Files = @{ 'redis.conf' = "maxmemory 64mb`nnotify-keyspace-events Ex`n" } }
    postgresql = @{ Secret = 'POSTGRES_PASSWORD'; Files = @{ 'postgresql.conf' = "work_mem = '8MB'`ndatestyle = 'iso, dmy'`n" } }
    etcd       = @{ Files = @{} }
    mysql      = @{
        Secret  = 'MYSQL_ROOT_PASSWORD'
        Files   = @{ 'my.cnf' = "[mysqld]`ninnodb-redo-log-capacity = 8M`ninnodb-doublewrite = OFF`nsort-buffer-size = 512K`n" }
        Prepare = 'id mysql 2>&1 || useradd --system mysql'
    }
}

# Runs client.sh on this machine, and returns its output.
function Invoke-StoredClient([string] $Recipe, [string] $Address, [string[]] $Action) {
    $programs = $Recipe -eq 'mysql' ? (Get-ProgramFolder mysql 1.0) : ''
    Invoke-Tool env "MYSQL_BIN=$programs" "$PSScriptRoot/client.sh" $Recipe $Address @Action
}

# Gives a node what its operator would: the secret or the members.
function Set-StoredSetting([string] $Recipe, [object] $Node) {
    $secret = [Net.NetworkCredential]::new('', $password).SecurePassword
    if ($Recipe -eq 'etcd') { $Node | Set-AppSetting etcd ETCD_MEMBERS "$($Node.IPAddress)" }
    else { $Node | Set-AppSetting $Recipe $servers[$Recipe].Secret -Secret $secret }
}

# Makes a release of the loaded module's recipe, which waits for the operator to switch.
function New-StoredRelease([string] $Recipe, [string] $Version, [string] $Folder) {
    $null = New-Item $Folder -ItemType Directory
    $files = $servers[$Recipe].Files
    foreach ($name in $files.Keys) { Set-Content "$Folder/$name" $files[$name] -NoNewline }
    # The client is on another host.
    $environment = switch ($Recipe) {
        mysql { @{ MYSQL_BIN = Get-ProgramFolder mysql 1.0; MYSQL_ROOT_HOST = '%' } }
        postgresql { @{ POSTGRES_NODE_CONFIG = "listen_addresses = '*'" } }
        etcd { @{ ETCD_LISTEN_CLIENT_URLS = 'http://0.0.0.0:2379' } }
        default { @{} }
    }
    New-AppRelease $Folder $Recipe $Version -Recipe $Recipe -MigrationStart Manual -Environment $environment
}

# Archives leave out the recipes' program, which has many megabytes. This takes it from a build of their release, which is made
# once in out/compat.
function Get-ReleasedProgram([string] $Release) {
    $folder = "$PSScriptRoot/../../out/compat/$Release-native-recipes"
    $null = Invoke-Tool "$PSScriptRoot/build-release.sh" --native $Release $folder VersionManager.Recipes
    "$folder/vmproxy/vmrecipe"
}

# Puts a program into a stored release, and lists it in the manifest: the same source need not give the same bytes.
function Restore-StoredProgram([IO.FileInfo] $Program, [string] $Manifest, [string] $Tree) {
    $content = Get-Content $Manifest -Raw | ConvertFrom-Json
    $entry = $content.files | Where-Object path -Like '*/vmrecipe'
    $null = Invoke-Tool install -D $Program.FullName "$Tree/$($entry.path)"
    $entry.size, $entry.sha256 = $Program.Length, (Get-FileHash $Program).Hash.ToLowerInvariant()
    ConvertTo-Json $content -Depth 9 | Set-Content $Manifest
}
