# What nodes say: the control API, whose socket lies in the node's folder, and so answers while the node's network is cut.

# Asks a node's daemon. Returns the status and the body, or nothing where the daemon does not answer.
function Get-NodeAnswer {
    param($Node, [string] $Path)
    $socket = [Net.Sockets.Socket]::new('Unix', 'Stream', 'Unspecified')
    $socket.ReceiveTimeout = 10000
    try {
        $socket.Connect([Net.Sockets.UnixDomainSocketEndPoint]::new((Join-Path $Node.Folder 'run/vmproxy/vmproxy.sock')))
        # The answer to HTTP/1.0 has no chunks, and ends with the connection.
        $null = $socket.Send([Text.Encoding]::ASCII.GetBytes("GET $Path HTTP/1.0`r`n`r`n"))
        $answer = [IO.StreamReader]::new([Net.Sockets.NetworkStream]::new($socket)).ReadToEnd()
    }
    catch [Net.Sockets.SocketException], [IO.IOException] { return }
    finally { $socket.Dispose() }
    $head, $body = $answer -split "`r`n`r`n", 2
    if ($head -notmatch '^HTTP/\S+ (\d+)') { return }
    [pscustomobject]@{ Status = [int]$Matches[1]; Body = if ($body) { $body | ConvertFrom-Json } }
}

# The versions that a node knows; nothing where its daemon does not answer.
function Get-NodeVersion {
    param($Node)
    $answer = Get-NodeAnswer -Node $Node -Path '/v1/versions'
    if ($answer -and $answer.Status -eq 200) { $answer.Body }
}
