# Makes fake nodes plan and complete every import, restart and export of some applications.
function Set-FakeHandover {
    param([Parameter(Mandatory, Position = 0)] [object[]] $Node, [Parameter(Mandatory, Position = 1)] [string[]] $Application)
    $info = New-FakeNodeInfo | ConvertFrom-Json
    $info.capabilities += 'handovers'
    Set-FakeAnswer $Node 'GET /v1/node' (ConvertTo-Json $info)
    Set-FakeAnswer $Node 'GET /v1/traffic' '{"sequence":1,"items":[]}'
    foreach ($name in $Application) {
        Set-FakeAnswer $Node "POST /v1/handovers/$name/plan" '{"version":"2.0","unit":"shop.service"}'
        $done = @{ id = 'a'; application = $name; version = '2.0'; kind = 'Restart'; state = 'Succeeded'; pauseMilliseconds = 90 }
        Set-FakeAnswer $Node "POST /v1/handovers/$name" (ConvertTo-Json $done)
    }
}
