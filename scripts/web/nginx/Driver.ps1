# An OCI image that runs nginx without root. Its orders are the lines of an access log in a volume.

function Get-NginxRelease {
    param([pscustomobject] $Demo, [version] $Version, [string] $Tree)
    $image = "$Tree-image"
    $null = Invoke-Tool (Join-Path $PSScriptRoot '../../../samples/Nginx/build-image.sh') $image "$Version"
    # The gateway's upstream port is closed to direct clients unless the release names it.
    @{ Image = $image; Port = 'tcp/8000'; SharedState = $true }
}

function Get-NginxOrder {
    param([pscustomobject] $Demo)
    foreach ($node in $Demo.Hosts) {
        Invoke-VmTestbedCommand $node 'find /var/lib/vmproxy -xdev -name orders.log -exec cat {} +'
    }
}

function Assert-NginxService {
    param([pscustomobject] $Demo)
    foreach ($node in $Demo.VmNodes) {
        if (-not (Get-VmLog $Demo.Application 2.0 -Node $node | Out-String -Width 500 | Select-String 'POST /orders')) {
            throw "Get-VmLog does not show the requests that nginx logged to /dev/stdout on $($node.Name)."
        }
    }
    foreach ($node in $Demo.Hosts) {
        $users = @(Invoke-VmTestbedCommand $node 'ps -C nginx -o uid=').Trim()
        if ($users -ne '101') { throw "nginx runs as $users on $($node.Name), but the image's user is 101." }
    }
}
