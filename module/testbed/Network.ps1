# The network that a testbed's nodes share with this machine.

# This machine's neighbour table holds the neighbours of all nodes, but its limits are meant for one host: 32 nodes that all speak
# to each other exceed them. Packets to further neighbours are dropped, and those that were silent for a minute are forgotten. The
# limits are not lowered again: other testbeds may need them.
function Set-NeighbourLimit {
    param([int] $Nodes)
    foreach ($limit in @{ Name = 'gc_thresh3'; Least = 16384 }, @{ Name = 'gc_thresh2'; Least = 8192 },
        @{ Name = 'gc_thresh1'; Least = 4096 }) {
        $path = "/proc/sys/net/ipv4/neigh/default/$($limit.Name)"
        if (-not (Test-Path $path)) {
            # In a container the table is the container host's.
            if ($Nodes -gt 24) {
                Write-Warning ("net.ipv4.neigh.default.$($limit.Name) cannot be set from here. " +
                    "If this runs in a container, set it to $($limit.Least) on the host.")
            }
        }
        elseif ([int](Get-Content -Path $path) -lt $limit.Least) {
            # Set-Content would write after the present content, which the kernel refuses.
            [IO.File]::WriteAllText($path, $limit.Least)
        }
    }
}

# Makes the bridge and this machine's link to it. The bridge has a namespace of its own, so that the machine's bridge settings
# stay as they are.
function New-TestbedSwitch {
    param([string] $Name)
    $switch = "vmt-$Name-switch"
    try { Invoke-Tool ip netns add $switch }
    catch {
        throw (New-TestbedError NamespacesUnavailable PermissionDenied $Name (
                "A testbed needs a virtual machine or a privileged container, to make namespaces. $_"))
    }
    Invoke-Tool ip -n $switch link add bridge type bridge forward_delay 0
    Invoke-Tool ip -n $switch link set lo up
    Invoke-Tool ip -n $switch link set bridge up
    # Only one testbed can have the interface, so making it reserves the subnet.
    $routes = Invoke-Tool ip -4 route show table all
    foreach ($subnet in 1..254) {
        if ($routes -match "(^|\s)10\.77\.$subnet\.") { continue }
        $null = & ip link add "vmt$subnet" type veth peer name root netns $switch 2>&1
        if ($LASTEXITCODE -ne 0) { continue }
        Invoke-Tool ip link set "vmt$subnet" alias "vm-testbed-$Name"
        Invoke-Tool ip -n $switch link set root master bridge up
        Invoke-Tool ip address add "10.77.$subnet.254/24" dev "vmt$subnet"
        Invoke-Tool ip link set "vmt$subnet" up
        return $subnet
    }
    throw (New-TestbedError NoFreeSubnet ResourceUnavailable $Name (
            'No subnet 10.77.K.0/24 is free. Remove a testbed (Get-VmTestbed lists them), or routes that use these addresses.'))
}
