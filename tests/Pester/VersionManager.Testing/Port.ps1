$script:LastPort = 20000
$script:Reservations = [Collections.Generic.List[Net.Sockets.UdpClient]]::new()

function Get-TakenPort {
    [Net.NetworkInformation.IPGlobalProperties]::GetIPGlobalProperties().GetActiveTcpListeners() | ForEach-Object Port
}

# Ports stay below the ephemeral range, where any connection could take one before its server starts or restarts.
# Holding the UDP port of the same number keeps other suites away while the server is down.
function Get-FreePort {
    $taken = Get-TakenPort
    while (++$script:LastPort -lt 32768) {
        if ($script:LastPort -in $taken) { continue }
        try { $script:Reservations.Add([Net.Sockets.UdpClient]::new([IPEndpoint]::new([ipaddress]::Loopback, $script:LastPort))) }
        catch [Net.Sockets.SocketException] { continue }
        return $script:LastPort
    }
    throw 'No port is free.'
}
