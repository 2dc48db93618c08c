# Deploys an application on a testbed through its driver (see README.md).

# Starts the nodes, ready for the first release.
function Start-CutoverFleet {
    param(
        [pscustomobject] $Demo,
        # Further parameters of New-VmTestbed.
        [hashtable] $With = @{}
    )
    Start-DemoTestbed -Demo $Demo -With $With
    Install-DemoDaemon -Demo $Demo
    Initialize-CutoverFleet -Demo $Demo
}

# Installs the programs, and lets the driver prepare nodes that already run the daemon.
function Initialize-CutoverFleet {
    param([pscustomobject] $Demo)
    # Preference variables are per module.
    $script:ProgressPreference = $script:WarningPreference = $Demo.Json ? 'SilentlyContinue' : 'Continue'
    if (-not (Test-Micromamba)) {
        Write-Done -Demo $Demo "micromamba is not installed, so both releases run Debian's $($Demo.Title)"
    }
    foreach ($version in '1.0', '2.0') {
        Write-Done -Demo $Demo "Release $version uses the binaries in $(Get-DemoProgram -Demo $Demo -Version $version)"
    }
    Import-Module (Get-DemoArtifact -Demo $Demo -Path 'module/VersionManager/VersionManager.psd1')
    $null = Invoke-Driver -Demo $Demo -Step InitializeNode -Optional
}

# Creates a release's folder, and returns the parameters for New-AppRelease.
function Initialize-CutoverRelease {
    param([pscustomobject] $Demo, [version] $Version)
    $tree = (New-Item -ItemType Directory -Path (Join-Path $Demo.Folder "$Version") -Force).FullName
    $parameters = Invoke-Driver -Demo $Demo -Step GetRelease -With @{ Version = $Version; Tree = $tree }
    if ($parameters['Recipe']) { $parameters.MigrationStart = 'Manual' }
    $parameters + @{ Path = $tree; Application = $Demo.Application; Version = $Version; SigningKey = $Demo.SigningKey }
}

function New-CutoverRelease {
    param([pscustomobject] $Demo, [version] $Version)
    $parameters = Initialize-CutoverRelease -Demo $Demo -Version $Version
    New-AppRelease @parameters
}

# Publishes the first release and loads the sample data.
function Start-CutoverService {
    param([pscustomobject] $Demo, [psobject] $Release, [int] $Megabytes)
    Publish-DemoRelease -Demo $Demo -Release $Release
    $null = Invoke-Driver -Demo $Demo -Step InitializeService -Optional
    $null = Invoke-Driver -Demo $Demo -Step SetData -With @{ Megabytes = $Megabytes }
    Write-Done -Demo $Demo "Loaded $Megabytes MB of sample data"
}

# Publishes a release, and waits until it is ready for Switch-AppVersion on every node.
function Publish-StandbyRelease {
    param([pscustomobject] $Demo, [psobject] $Release)
    $null = $Release | Publish-AppVersion -Node $Demo.VmNodes
    Wait-Condition -Demo $Demo -What "$($Release.Version) waits for the operator on every node" -Condition {
        $upgrades = @($Demo.VmNodes | Get-AppUpgrade -Application $Release.Application -Version $Release.Version)
        foreach ($failed in $upgrades | Where-Object State -EQ Failed) {
            throw "$($Release.Version) failed on $($failed.Node): $($failed.Reason)"
        }
        @($upgrades | Where-Object AwaitsOperator).Count -eq $Demo.Nodes
    }
    Write-Done -Demo $Demo "$($Release.Version) runs on every node and has no clients yet"
}

# Checks that a version is active on every node, and returns the times of the node with the longest pause.
function Get-LastPause {
    param([pscustomobject] $Demo, [version] $Version, [string] $Application = $Demo.Application)
    $traffic = @($Demo.VmNodes | Get-AppTraffic -Application $Application)
    $active = @($traffic | Where-Object { $_.Active -eq $Version -and -not $_.IsPaused })
    if ($active.Count -ne $Demo.Nodes) { throw "$Version is active on only $($active.Count) of $($Demo.Nodes) nodes." }
    $longest = $traffic.Cutover | Sort-Object PauseMilliseconds -Bottom 1
    [pscustomobject]@{
        From = "$($longest.From)"; To = "$($longest.To)"; PauseMs = [math]::Round($longest.PauseMilliseconds, 1)
        HookMs = [math]::Round($longest.HookMilliseconds, 1); DrainMs = [math]::Round($longest.DrainMilliseconds, 1)
    }
}

function Get-CutoverEndpoint {
    param([pscustomobject] $Demo)
    Invoke-Driver -Demo $Demo -Step GetEndpoint
}

# Makes this machine reach a host from the host's subnet, or from another network, as if through a router.
function Set-ClientPath {
    param([pscustomobject] $Node, [switch] $Routed)
    $subnet = ($Node.Address -split '\.')[2]
    $client, $router = "198.18.$subnet.1", "10.77.$subnet.254"
    # The testbed adds it again after a power cut.
    Set-Content "$($Node.Folder).route" $client, 'via', $router
    Invoke-Tool ip -n "vmt-$($Node.Name)" route replace $client via $router
    Invoke-Tool ip address replace "$client/32" dev "vmt$subnet"
    Invoke-Tool ip route replace $Node.Address dev "vmt$subnet" src ($Routed ? $client : $router)
}

# Runs a shell script as root on testbed hosts, and returns its output.
function Invoke-HostScript {
    param([pscustomobject[]] $Node, [string] $Path, [hashtable] $Variable = @{})
    $exports = $Variable.Keys | ForEach-Object { "export $_='$("$($Variable[$_])".Replace("'", "'\''"))'" }
    foreach ($at in $Node) {
        Copy-Item -LiteralPath $Path -Destination (Join-Path $at.Folder 'tmp/script.sh')
        Invoke-VmTestbedCommand $at (@($exports) + 'bash /tmp/script.sh' -join '; ')
    }
}
