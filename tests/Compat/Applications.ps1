# The fleet's applications: Redis keeps its data in memory only, SourceRouter's guests connect to each other for every request,
# and notes (BusyBox's httpd) is behind the gateway.

# Copies a version's files, and returns the parameters of New-AppRelease for it.
function New-ReleaseDescription {
    param([psobject] $Run, [string] $Application, [int] $Major)
    $tree = Join-Path $Run.Folder "$Application-$Major"
    $release = @{ Path = $tree; Application = $Application; Version = "$Major.0" }
    if ($Major -gt 1) { $release.Predecessor = "$($Major - 1).0" }
    if ($Application -eq 'sourcerouter') {
        $null = New-Item -ItemType Directory -Path $tree
        Copy-Item (Get-DemoArtifact -Demo $Run -Path "sourcerouter/$Major.0/sourcerouter") $tree
        $null = Invoke-Tool "$tree/sourcerouter" table --seed $Major --bytes (1MB) "$tree/answers.table"
        return $release + @{
            Start = 'sourcerouter', 'serve', '--table', 'answers.table'; HealthHook = 'sourcerouter', 'health'
            Port = 'tcp/7000', 'udp/7000', 'tcp/7001'; User = 'nobody'
        }
    }
    Copy-Item (Join-Path $PSScriptRoot $Application) $tree -Recurse
    # Gives each release a file that must be uploaded.
    Set-Content "$tree/version" $Major
    $release += @{
        Start = 'run.sh', 'start'; HealthHook = 'run.sh', 'health'; StopHook = 'run.sh', 'stop'; State = "/var/lib/$Application"
        # The earlier daemons have no user for each application.
        User = 'root'
    }
    if ($Major -gt 1) { $release.MigrateHook = 'run.sh', 'migrate' }
    $variables = @{ PRIMARY = $Run.Hosts[0].Address; ACCEPT_FINDINGS = 'Loss' }
    if ($Application -eq 'redis') { $release + @{ Port = 'tcp/6379'; Environment = $variables } }
    else { $release + @{ Gateway = @{ listen = 'tcp/8080'; upstream = 7080 } } }
}

# Publishes a version, and waits until it serves clients on every node.
function Publish-Version {
    param(
        [psobject] $Run,
        [string[]] $Application,
        [int] $Major,
        # The nodes to publish to. The others must fetch the release from them.
        [string] $Node = '*',
        [switch] $WithEarlierModule
    )
    $releases = @($Application | ForEach-Object { New-ReleaseDescription -Run $Run -Application $_ -Major $Major })
    $publish = {
        param([hashtable[]] $Releases, [string] $Node)
        foreach ($release in $Releases) {
            # In earlier modules, that is the default.
            $writes = $release['Gateway'] -and (Get-Command New-AppRelease).Parameters['FanOut'] ? @{ FanOut = $true } : @{}
            $null = New-AppRelease @release @writes | Publish-AppVersion -Node (Get-VmNode $Node)
        }
    }
    if ($WithEarlierModule) { Invoke-EarlierModule -Run $Run -Script $publish -ArgumentList $releases, $Node }
    else { & $publish $releases $Node }
    foreach ($name in $Application) {
        $null = $Run.VmNodes | Wait-AppUpgrade -Application $name -Version "$Major.0" -TimeoutSec $Run.TimeoutSeconds
        Wait-Condition -Demo $Run -What "$name $Major.0 is the default on every node" -Condition {
            @($Run.VmNodes | Get-AppVersion $name "$Major.0" | Where-Object IsDefault).Count -eq $Run.Nodes
        }
    }
}
