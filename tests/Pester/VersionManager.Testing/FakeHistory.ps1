# Lets fake nodes remember a rollout of shop 2.0 that was rolled back. The first node was its canary.
function Set-FakeHistory {
    param(
        [Parameter(Mandatory, Position = 0)] [object[]] $Node,
        # Appears wherever applications, gates and operators can put text.
        [string] $Text = 'too many errors'
    )
    $start = [DateTimeOffset]'2026-06-01T12:00:00Z'
    $id = '0123456789abcdef'
    $shop = @{ application = 'shop'; version = '2.0' }
    $record = $shop + @{
        id = $id; number = 1; state = 'RolledBack'; gates = @{}; message = $Text; operator = $Text
        members = @(1..$Node.Count | ForEach-Object { @{ name = $Node[$_ - 1].name; address = "192.0.2.$_"; stage = 'Waiting' } })
    }
    $gate = @{ gate = 'Errors'; outcome = 'Failed'; message = $Text; value = 12.5; baseline = 0; limit = 1; sample = 80 }
    $journal = @(
        @{ sequence = 9; kind = 'Rollout'; id = 'c'; step = 0; state = 'RolledBack'; message = $Text; operator = $Text }
        @{ sequence = 8; kind = 'Gate'; id = 'b'; step = 0; severity = 'Error'; message = $Text; gate = $gate }
        @{ sequence = 2; kind = 'Canary'; message = 'shop 2.0 is a canary.' }
        @{ sequence = 1; kind = 'Rollout'; id = 'a'; step = 0; state = 'Running'; message = 'Start.'; user = 'deploy' }
    ) | ForEach-Object { $_ + $shop + @{ rollout = $id; time = $start.AddSeconds($_.sequence) } }
    $requests = @{ errors = 10; latency = @{ first = 36; counts = @(80) } }
    $interval = @{ start = $start; seconds = 8; requests = $requests; probes = $requests }

    foreach ($number in 1..$Node.Count) {
        $info = New-FakeNodeInfo "192.0.2.$number" | ConvertFrom-Json
        $health = $shop + @{ health = 'Unhealthy'; reason = $Text; requests = $requests; history = @($interval) }
        $answers = @{
            'node'       = $info
            'versions'   = @($shop + @{ state = 'Running' })
            'rollouts'   = @(@{ application = 'shop'; record = @{ json = ConvertTo-Json $record -Depth 5 -Compress } })
            'events'     = @($journal | Where-Object { $number -eq 1 -or $_.kind -ne 'Canary' })
            'app-health' = @(if ($number -eq 1) { $health })
        }
        foreach ($path in $answers.Keys) {
            Set-FakeAnswer $Node[$number - 1] "GET /v1/$path" (ConvertTo-Json $answers[$path] -Depth 9)
        }
    }
}
