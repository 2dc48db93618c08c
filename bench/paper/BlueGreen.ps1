# The same upgrade with twice the hosts: half of them run the old version and half the new one, and HAProxy turns clients from the
# ones to the others.

function Measure-BlueGreen {
    param($Demo)
    Start-DemoTestbed -Demo $Demo
    foreach ($version in '1.0', '2.0') { Copy-ToHost -Demo $Demo -Tree (New-SourceRouterTree -Demo $Demo -Version $version) }
    $half = $Demo.Nodes / 2
    # This machine's address in the testbed, at which the proxy takes clients. Every node says that it is there.
    $address = $Demo.Hosts[0].Address -replace '\d+$', '254'
    $blue, $green = $Demo.Hosts[0..($half - 1)], $Demo.Hosts[$half..($Demo.Nodes - 1)]
    foreach ($side in @{ Hosts = $blue; Version = '1.0' }, @{ Hosts = $green; Version = '2.0' }) {
        $start = Get-StartCommand $side.Version -Serve "./sourcerouter serve --table answers.table --address $address"
        foreach ($node in $side.Hosts) { $null = Invoke-VmTestbedCommand $node $start }
    }
    $proxy = Start-Proxy -Demo $Demo -Address $address
    try {
        Wait-Condition -Demo $Demo -What 'HAProxy listens' -Condition { Test-Path (Join-Path $Demo.Folder 'haproxy.sock') }
        # The new version is started on its hosts; HAProxy is told once, and the old version is stopped.
        $about = @{ Period = 'twice the hosts, behind HAProxy'; Address = $address; Hops = 1; Commands = 1 + 2 * $half }
        Measure-Lookup -Demo $Demo @about -While {
            Wait-DemoClient -Demo $Demo -Until { $_.versions['1.0'] -gt 0 -and $_.failed -eq 0 } -What 'answers of 1.0'
            Send-Proxy -Demo $Demo (@($green | ForEach-Object { "set server app/$($_.Name) state ready" }) +
                @($blue | ForEach-Object { "set server app/$($_.Name) state drain" }))
            Wait-DemoClient -Demo $Demo -Until { $_.versions['2.0'] -gt 0 -and -not $_.versions['1.0'] } -What 'answers of 2.0'
        }
    }
    finally {
        $proxy.Kill()
    }
    Write-Done -Demo $Demo 'The same upgrade with twice the hosts is measured'
}

# Starts HAProxy; the hosts of the second half take no clients yet.
function Start-Proxy {
    param($Demo, [string] $Address)
    $servers = for ($index = 0; $index -lt $Demo.Nodes; $index++) {
        $node = $Demo.Hosts[$index]
        "  server $($node.Name) $($node.Address):7001$(if ($index -ge $Demo.Nodes / 2) { ' disabled' })"
    }
    $configuration = Join-Path $Demo.Folder 'haproxy.cfg'
    Set-Content -Path $configuration -Value @(
        'global'
        "  stats socket $(Join-Path $Demo.Folder 'haproxy.sock') level admin"
        'defaults'
        '  mode tcp'
        '  timeout connect 5s'
        '  timeout client 1m'
        '  timeout server 1m'
        'listen app'
        "  bind ${Address}:7001"
        $servers
    )
    Start-Process haproxy -ArgumentList '-db', '-q', '-f', $configuration -PassThru
}

# Sends HAProxy commands.
function Send-Proxy {
    param($Demo, [string[]] $Command)
    $socket = [Net.Sockets.Socket]::new('Unix', 'Stream', 'Unspecified')
    try {
        $socket.Connect([Net.Sockets.UnixDomainSocketEndPoint]::new((Join-Path $Demo.Folder 'haproxy.sock')))
        $null = $socket.Send([Text.Encoding]::ASCII.GetBytes(($Command -join ';') + "`n"))
        $answer = [byte[]]::new(1024)
        $said = [Text.Encoding]::ASCII.GetString($answer, 0, $socket.Receive($answer)).Trim()
        if ($said) { throw "HAProxy refuses: $said" }
    }
    finally {
        $socket.Dispose()
    }
}
