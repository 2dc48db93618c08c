# The etcd driver (see ../README.md): one cluster with a member on every node.

function Get-EtcdRelease {
    param([pscustomobject] $Demo, [version] $Version, [string] $Tree)
    Set-Content -Path (Join-Path $Tree 'hosts') -Value $Demo.Hosts.ForEach('Address')
    @{
        Recipe      = 'etcd'
        Environment = @{
            ETCD_BIN                = Get-DemoProgram -Demo $Demo -Version $Version
            ETCD_LISTEN_CLIENT_URLS = 'http://0.0.0.0:2379'
        }
        # All members restore at once on this machine. The workload's clients wait up to a minute.
        MaxPause    = [timespan]::FromSeconds(50)
    }
}

function Get-EtcdEndpoint {
    param([pscustomobject] $Demo)
    $options = @{ certificates = "$($Demo.Driver['Certificates'])" }
    $Demo.Hosts | ForEach-Object { @{ address = $_.Address; port = 2379; store = 'cluster'; options = $options } }
}

function Set-EtcdData {
    param([pscustomobject] $Demo, [int] $Megabytes)
    Invoke-DemoPython cutover.etcd.load $Demo.Hosts[0].Address $Megabytes "$($Demo.Driver['Certificates'])"
    $Demo.Driver.Digest = Get-EtcdDigest -Demo $Demo -Address $Demo.Hosts[0].Address
}

function Assert-EtcdData {
    param([pscustomobject] $Demo)
    foreach ($node in $Demo.Hosts) {
        if ((Get-EtcdDigest -Demo $Demo -Address $node.Address) -ne $Demo.Driver.Digest) {
            throw "The sample data on $($node.Name) differs in its keys, values, revisions or leases."
        }
    }
}

function Get-EtcdDigest {
    param([pscustomobject] $Demo, [string] $Address)
    $flags = @(Get-EtcdTlsFlag -Demo $Demo)
    "$(Invoke-Tool (Join-Path $PSScriptRoot 'digest.sh') $Address @flags)"
}
