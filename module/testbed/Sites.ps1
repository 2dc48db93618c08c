# Sites: nodes that share a bridge, with one link to the other sites.

# Returns the sites of a topology file, which New-VmTestbed describes.
function Read-TestbedTopology {
    param([Parameter(Mandatory)] [string] $Path)
    $sites = @(Get-Content -Path $Path -Raw | ConvertFrom-Json -AsHashtable)
    foreach ($site in $sites) {
        if ($site -isnot [hashtable] -or $site['nodes'] -lt 1) { throw "Each site of '$Path' needs its number of ""nodes""." }
    }
    $sites
}

# Makes the sites' bridges. The nodes are started later.
function New-TestbedSite {
    param([string] $Testbed, [hashtable[]] $Topology)
    $switch = "vmt-$Testbed-switch"
    $site = $node = 0
    foreach ($of in $Topology) {
        $site++
        Invoke-Tool ip -n $switch link add "lan$site" type bridge forward_delay 0
        Invoke-Tool ip -n $switch link set "lan$site" up
        Invoke-Tool ip -n $switch link add "site$site" type veth peer name "up$site"
        Invoke-Tool ip -n $switch link set "up$site" master "lan$site" up
        Invoke-Tool ip -n $switch link set "site$site" master bridge up
        foreach ($one in 1..$of.nodes) {
            $node++
            Set-Content -Path (Join-Path (Get-TestbedFolder $Testbed) "n$node.site") -Value "lan$site"
        }
    }
}

# Gives the links of a topology their delays, rates and losses. Set-TestbedLink and Reset-TestbedLink change them one by one: they
# take a site's name (site1, ...) for its uplink.
function Set-TestbedTopology {
    param([Parameter(Mandatory)] [string] $Testbed, [Parameter(Mandatory)] [hashtable[]] $Topology)
    $site = $node = 0
    foreach ($of in $Topology) {
        $site++
        $uplink, $link = $of['uplink'], $of['link']
        if ($uplink) { Set-TestbedLink -Testbed $Testbed -Node "site$site" @uplink }
        foreach ($one in 1..$of.nodes) {
            $node++
            if ($link) { Set-TestbedLink -Testbed $Testbed -Node "n$node" @link }
        }
    }
}

# The bridge to which a node's or a site's link leads.
function Get-TestbedBridge {
    param([string] $Testbed, [string] $Node)
    $file = Join-Path (Get-TestbedFolder $Testbed) "$Node.site"
    if (Test-Path $file) { Get-Content -Path $file } else { 'bridge' }
}

# The nodes behind a link: those of the site, or the node itself.
function Get-NodeBehind {
    param([string] $Testbed, [string] $Node)
    if ($Node -notmatch '^site(\d+)$') { return $Node }
    $lan = "lan$($Matches[1])"
    Get-ChildItem (Get-TestbedFolder $Testbed) -Filter *.site | Where-Object { (Get-Content -Path $_) -eq $lan } |
        ForEach-Object BaseName
}
