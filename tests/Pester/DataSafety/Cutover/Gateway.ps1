# Cutovers behind the HTTP gateway. curl posts to etcd's JSON API, and etcd counts the writes: each one increments the key's
# version, so a lost or repeated write shows.

BeforeAll {
    $url = "http://${address}:7242/v3"
    $curl = "curl --silent --show-error --noproxy '*' --max-time 120 --write-out ' %{http_code} %header{vm-version}\n'"
    $with = @{
        Recipe = 'etcd'; Port = 'tcp/7240', 'tcp/7241'; MigrationStart = 'Manual'
        Environment = @{ ETCD_CLIENT_PORT = '7240'; ETCD_PEER_PORT = '7241'; ETCD_LISTEN_CLIENT_URLS = 'http://0.0.0.0:7240' }
        Gateway = @{ listen = 'tcp/7242'; upstream = 7240; reads = @('GET', @{ method = 'POST'; path = '/v3/kv/range' }) }
    }
    $files = @{ hosts = $address }
    Publish-TestVersion (New-TestRelease counter 1.0 -Files $files -With $with) -Application counter -Version 1.0 -Node $node
    $null = Publish-AppVersion (New-TestRelease counter 2.0 -Files $files -With $with) -Node $node
    Wait-Until { (Get-AppUpgrade counter 2.0 -Node $node).AwaitsOperator } -Because '2.0 runs' -TimeoutSeconds 120

    # Keys are Base64, which any four letters are.
    function Get-CurlCommand([string] $Operation, [string] $Key) { "$curl --data '{`"key`":`"$Key`"}' $url/kv/$Operation" }

    function Get-WriteCount([string] $Key) {
        [int] ((Invoke-TestNode 1 (Get-CurlCommand range $Key)) -replace ' 200 \S+$' | ConvertFrom-Json).kvs.version
    }

    function Get-GatewayProcess { Invoke-TestNode 0 'pgrep -f "^vmgateway --application counter"' }

    function Switch-Counter([string] $Version) {
        $null = Switch-AppVersion counter $Version -Node $node -MaxPause 1m -ErrorAction Stop
    }
}

Describe 'The gateway in a cutover' {
    It 'applies every write once and fails none: forward, back and forward' {
        $gateway = Get-GatewayProcess
        $clients = @{ pool = ''; once = "--header 'Connection: close'" }
        foreach ($key in $clients.Keys) {
            $batch = "$(Get-CurlCommand put $key)?[1-50] --no-buffer --rate 50/s $($clients[$key])"
            $loop = "for i in `$(seq 300); do test -e /run/stop && break; $batch; done; touch /run/$key.done"
            $null = Invoke-TestNode 1 "($loop) >/run/$key.log 2>&1 &"
        }
        try {
            foreach ($version in '1.0', '2.0', '1.0', '2.0') {
                Switch-Counter $version
                foreach ($key in $clients.Keys) {
                    # The last line is usually incomplete.
                    $latest = { Invoke-TestNode 1 "tail -n 2 /run/$key.log" }
                    $null = Wait-Until $latest -Is { $_ -like "* 200 $version*" } -Because "$version responds"
                }
            }
        }
        finally { $null = Invoke-TestNode 1 'touch /run/stop' }

        foreach ($key in $clients.Keys) {
            Wait-Until { Invoke-TestNode 1 "find /run -maxdepth 1 -name $key.done" } -Because 'the client has stopped'
            $responses = (Invoke-TestNode 1 "cat /run/$key.log") -split "`n"
            $responses -notmatch ' 200 \S+$' | Should -BeNullOrEmpty
            $responses -replace '.* ' | Get-Unique | Should -Be '1.0', '2.0', '1.0', '2.0'
            Get-WriteCount $key | Should -Be $responses.Count
        }
        Get-GatewayProcess | Should -Be $gateway
    }

    It 'replays the response to an idempotency key of the previous version' {
        $write = "$(Get-CurlCommand put idem) --header 'Idempotency-Key: order-17'"
        $response = Invoke-TestNode 1 $write

        Switch-Counter 1.0

        Invoke-TestNode 1 $write | Should -Be $response
        Get-WriteCount idem | Should -Be 1
    }

    It 'never uses the stale version after the gateway, the daemon and the active guest are killed' {
        $guest = (Get-VmGuest counter 1.0 -Node $node).Pid
        $null = Invoke-TestNode 0 "kill -KILL `$(cat /run/vmproxy/vmproxy.pid) $(Get-GatewayProcess) $guest"
        Restore-TestNode 0

        Invoke-TestNode 1 "$(Get-CurlCommand put late) --retry 5 --retry-connrefused" | Should -BeLike '* 200 1.0'
        Get-WriteCount late | Should -Be 1
    }
}
