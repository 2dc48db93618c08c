# Clients reach a server by three paths: from its subnet, through a router, and from its own host.


# The driver's endpoints, and one more for clients on the last node. Only those of one server can name its loopback address.
function Get-FaultEndpoint {
    param([pscustomobject] $Demo)
    $endpoints = @(Get-CutoverEndpoint $Demo)
    $node = $Demo.Hosts[-1]
    $own = $endpoints | Where-Object address -EQ $node.Address | Select-Object -First 1
    if (-not $own -or $Demo.Driver['Topology']) { return $endpoints }
    $endpoints + (New-LocalEndpoint -Demo $Demo -Endpoint $own -Node $node)
}

function New-LocalEndpoint {
    param([pscustomobject] $Demo, [hashtable] $Endpoint, [pscustomobject] $Node)
    $local = $Endpoint + @{ namespace = "vmt-$($Node.Name)" }
    # gRPC connects in threads of its own, for which the address must be right in any namespace.
    if ($Demo.Application -ne 'etcd') { $local.address = '127.0.0.1' }
    $local
}
