# What operators do with a demo's nodes, power included.

# Starts the hosts and connects to them.
function Start-DemoTestbed {
    param(
        $Demo,
        # Further parameters of New-VmTestbed.
        [hashtable] $With = @{}
    )
    Import-Module (Get-DemoArtifact -Demo $Demo -Path 'module/VersionManager/VersionManager.psd1')
    $links = $Demo.Links
    $Demo.Hosts = @(& (Join-Path $PSScriptRoot '../New-Testbed.ps1') -Name $Demo.Testbed -Nodes $Demo.Nodes @links @With)
    $null = New-Item -ItemType Directory -Path $Demo.Folder -Force
    $addresses = "$($Demo.Hosts[0].Address) to $($Demo.Hosts[-1].Address)"
    Write-Done -Demo $Demo "Testbed $($Demo.Testbed) is up: $($Demo.Nodes) nodes, $addresses"
    $Demo.VmNodes = @($Demo.Hosts | Connect-VmNode)
}

# Installs the daemon on the hosts, which makes them nodes. They speak only with each other, and run only releases that the demo's
# own key signed.
function Install-DemoDaemon {
    param($Demo)
    Invoke-Tool ssh-keygen -q -t ed25519 -N '' -C "$($Demo.Testbed)" -f $Demo.SigningKey
    $daemon = Get-DemoArtifact -Demo $Demo -Path 'vmproxy/vmproxy'
    $fleet = (New-VmFleetKey (Join-Path $Demo.Folder 'fleet.pem')).Path
    $null = $Demo.VmNodes | Install-VmNode -DaemonPath $daemon -AllowedSigner "$($Demo.SigningKey).pub" -FleetKey $fleet
    Write-Done -Demo $Demo 'The daemon runs on every node, and trusts one publisher and the other nodes'
}

# Writes a file that belongs to the host, not to a release (the paper's section 4.3).
function Set-NodeFile {
    param($Node, [string] $Path, [string[]] $Content)
    # The host's /tmp.
    $name = [IO.Path]::GetFileName($Path)
    Set-Content -Path (Join-Path $Node.Folder "tmp/$name") -Value $Content
    $null = Invoke-VmTestbedCommand $Node "mv /tmp/$name $Path"
}

# Cuts the power of the node with this index.
function Stop-DemoNode {
    param($Demo, [int] $Index)
    $Demo.VmNodes[$Index] | Disconnect-VmNode
    Stop-TestbedNode -Testbed $Demo.Testbed -Node "n$($Index + 1)"
}

# Restores a node's power. A testbed's node has no service manager, so Install-VmNode starts the daemon, as it did at first.
function Start-DemoNode {
    param($Demo, [int] $Index)
    $node = $Demo.Hosts[$Index]
    Start-TestbedNode -Testbed $Demo.Testbed -Node "n$($Index + 1)" -Address $node.Address
    Wait-TestbedNode -Testbed $Demo.Testbed -Node "n$($Index + 1)" -Deadline (Get-Date).AddSeconds(60)
    # The same time limit as above: on a busy machine, a host boots slowly.
    $Demo.VmNodes[$Index] = $node | Connect-VmNode -TimeoutSec 60
    $null = $Demo.VmNodes[$Index] | Install-VmNode -DaemonPath (Get-DemoArtifact -Demo $Demo -Path 'vmproxy/vmproxy')
}

# Cuts a node's power, runs $Meanwhile, restores the power, and records the time without it.
function Invoke-PowerCut {
    param($Demo, [int] $Index, [string] $During, [scriptblock] $Meanwhile)
    $cut = $Demo.Clock.Elapsed
    Stop-DemoNode -Demo $Demo -Index $Index
    & $Meanwhile
    Start-DemoNode -Demo $Demo -Index $Index
    $name = $Demo.VmNodes[$Index].Name
    $seconds = [math]::Round(($Demo.Clock.Elapsed - $cut).TotalSeconds, 1)
    $Demo.PowerCuts.Add([pscustomobject]@{ Node = $name; During = $During; Seconds = $seconds })
    Write-Done -Demo $Demo "$name is back"
}
