<#
.SYNOPSIS
    Makes a release of some files, and returns its folder.
#>
function New-TestRelease {
    param(
        [Parameter(Mandatory)] [string] $Application,
        [Parameter(Mandatory)] [string] $Version,
        # Paths and contents; files that end in .sh are executable. The default is run.sh, which answers at the release's port.
        [System.Collections.IDictionary] $Files,
        # Further parameters of New-AppRelease.
        [System.Collections.IDictionary] $With = @{}
    )
    $folder = Join-Path (Get-TestFleet).Releases "$Application-$Version"
    $null = New-Item -ItemType Directory -Path $folder -Force
    if (-not $Files) { $Files = @{ 'run.sh' = "#!/bin/sh`n$(Get-EchoCommand $With.Port)`n" } }
    foreach ($name in $Files.Keys) {
        $path = Join-Path $folder $name
        Remove-Item $path -Force -ErrorAction Ignore
        $null = [IO.Directory]::CreateDirectory((Split-Path $path))
        [IO.File]::WriteAllText($path, $Files[$name])
        if ($name -like '*.sh') { & chmod 555 $path }
    }
    $null = New-AppRelease -Path $folder -Application $Application -Version $Version -Force @With
    $folder
}

<#
.SYNOPSIS
    The shell command that becomes a server, which sends back what it gets at a port such as tcp/7100.
#>
function Get-EchoCommand([string] $Port) {
    "exec busybox nc -ll -p $($Port -replace '^tcp/') -e /bin/cat"
}

<#
.SYNOPSIS
    Publishes a release to nodes and waits until its version runs on each.
#>
function Publish-TestVersion {
    param(
        [Parameter(Mandatory)] [string] $Path,
        [Parameter(Mandatory)] [string] $Application,
        [Parameter(Mandatory)] [string] $Version,
        [string[]] $Node = (Get-TestFleet).Nodes
    )
    $null = Publish-AppVersion -Path $Path -Node $Node
    foreach ($upgrade in Wait-AppUpgrade -Node $Node -Application $Application -Version $Version -TimeoutSeconds 180) {
        if ("$($upgrade.State)" -ne 'Succeeded') {
            throw "$Application $Version on $($upgrade.Node) is $($upgrade.State): $($upgrade.Reason)"
        }
    }
}

# Publishes a copy of an imported release as a standby.
function Publish-CopiedRelease {
    param([Parameter(Mandatory)] [string] $Path, [string] $Recipe, [version] $Version, [object] $Node)
    $imported = Get-Content "$Path/release.json" | ConvertFrom-Json -AsHashtable
    Copy-Item $Path "$Path-$Version" -Recurse
    $with = @{ User = $imported.user; Environment = @{} + ($imported['environment'] ?? @{}); MaxPause = '0:05:00' }
    $null = New-AppRelease "$Path-$Version" $imported.application $Version -Recipe $Recipe -MigrationStart Manual -Force @with `
        -StartupTimeoutSec 900 | Publish-AppVersion -Node $Node |
        Wait-AppUpgrade -TimeoutSeconds 900 -ErrorAction Stop 3>$null 6>$null
}
