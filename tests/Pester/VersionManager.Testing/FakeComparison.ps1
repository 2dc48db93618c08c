# Gives fake nodes a running shadow of shop 2.0, whose gateway has compared 600 requests.
function Set-FakeComparison {
    param(
        [Parameter(Mandatory, Position = 0)] [object[]] $Node,
        # Replaces properties of the gateway's comparison.
        [hashtable] $Comparison = @{},
        # Replaces properties of the shadow; each table is one response.
        [hashtable[]] $Shadow = @{}
    )
    Set-FakeAnswer $Node 'GET /v1/node' (New-FakeNodeInfo)
    Set-FakeAnswer $Node 'GET /v1/gateways' '[{"application":"shop","state":"Running","listen":"tcp/8080"}]'
    $responses = foreach ($changes in $Shadow) {
        $running = @{ application = 'shop'; version = '2.0'; from = '1.0'; id = 'a'; state = 'Running'; phase = 'Ready' }
        foreach ($name in $changes.Keys) { $running[$name] = $changes[$name] }
        ConvertTo-Json @($running)
    }
    Set-FakeAnswer $Node 'GET /v1/shadows' $responses
    $counts = @{ shadowId = 'a'; version = '2.0'; compared = 600; differences = @(); noise = @() }
    foreach ($name in $Comparison.Keys) { $counts[$name] = $Comparison[$name] }
    Set-FakeAnswer $Node 'GET /v1/comparisons/shop' (ConvertTo-Json $counts -Depth 5)
    Set-FakeAnswer $Node 'PUT /v1/comparisons/shop' $null
    $trace = @{ addresses = @(); versions = '1.0', '2.0' | ForEach-Object { @{ version = $_; messages = @(); gaps = @() } } }
    foreach ($method in 'PUT', 'GET') { Set-FakeAnswer $Node "$method /v1/traces/shop/*" (ConvertTo-Json $trace -Depth 3) }
}

# Lets fake nodes start and remove a shadow of version 2.0.
function Set-FakeShadow {
    param(
        [Parameter(Mandatory, Position = 0)] [object[]] $Node,
        [Parameter(Mandatory, Position = 1)] [string] $Application,
        # Replaces properties of the shadow.
        [Parameter(Position = 2)] [hashtable] $Shadow = @{}
    )
    Set-FakeAnswer $Node 'GET /v1/node' (New-FakeNodeInfo)
    $running = @{ application = $Application; version = '2.0'; from = '1.0'; id = '@SHADOW_ID@' }
    $running += @{ state = 'Running'; phase = 'Ready' }
    foreach ($name in $Shadow.Keys) { $running[$name] = $Shadow[$name] }
    Set-FakeAnswer $Node 'POST /v1/releases' (ConvertTo-Json @{ application = $Application; version = '2.0'; missing = @() })
    Set-FakeAnswer $Node 'GET /v1/shadows' (ConvertTo-Json @($running) -Depth 4)
    Set-FakeAnswer $Node "DELETE /v1/shadows/$Application" $null -Then @{ 'GET /v1/shadows' = '[]' }
}
