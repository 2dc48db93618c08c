# The clients of local-clients.sh. The functions use the caller's $machine, $older and $shop.

$clientFolder = "$($machine.Folder)/tmp/clients"

# Pooled has the ports of poolers, each of which gets a pgbench that does not reconnect.
function Start-Client([int[]] $Pooled = @()) {
    $null = New-Item $clientFolder -ItemType Directory -Force
    Remove-Item "$clientFolder/*" -Exclude acknowledged
    Copy-Item "$PSScriptRoot/local-clients.sh" $clientFolder
    Invoke-Host $machine "cd /tmp/clients; touch writing acknowledged tcp.errors
        setsid --fork flock lock bash local-clients.sh $older $Pooled >/dev/null 2>&1"
}

function Wait-Client([int[]] $Pooled = @()) {
    $earlier = @(Get-Content "$clientFolder/acknowledged").Count
    Wait-Until -TimeoutSeconds 180 -Because 'the clients of the port and the socket write' {
        @(Get-Content "$clientFolder/acknowledged" | Select-Object -Skip $earlier).ForEach({ $_.Split('-')[0] }) |
            Sort-Object -Unique | Select-Object -Skip 1
    }
    if (-not $Pooled) { return }
    $last = Invoke-Sql $shop 'SELECT coalesce(max(id), 0) FROM pooled'
    Wait-Until -TimeoutSeconds 180 -Because 'the pooled clients write' {
        (Invoke-Sql $shop "SELECT count(DISTINCT port) FROM pooled WHERE id > $last") -eq $Pooled.Count
    }
}

function Assert-Acknowledged {
    $stored = [Collections.Generic.HashSet[string]]::new([string[]](Invoke-Sql $shop 'TABLE written'))
    (Get-Content "$clientFolder/acknowledged").Where({ -not $stored.Contains($_) }) | Should -BeNullOrEmpty
}

# No acknowledged write may be lost, and no connection refused. Behind a pooler, each write must succeed and be stored once.
function Invoke-UnderClients([scriptblock] $Step, [int[]] $Pooled = @()) {
    $first = Invoke-Sql $shop 'SELECT coalesce(max(id), 0) FROM pooled'
    Start-Client $Pooled
    try {
        Wait-Client $Pooled
        & $Step
        Wait-Client $Pooled
    }
    finally { Invoke-Host $machine 'rm /tmp/clients/writing; flock /tmp/clients/lock true' }
    Assert-Acknowledged
    Select-String 'refused|pg_hba' "$clientFolder/tcp.errors" | Should -BeNullOrEmpty
    foreach ($port in $Pooled) {
        $stored = Invoke-Sql $shop "SELECT count(*) FROM pooled WHERE port = $port AND id > $first"
        $report = Get-Content "$clientFolder/$port.report"
        $report -match 'error|abort' | Should -BeNullOrEmpty
        $report | Should -Contain "number of transactions actually processed: $stored"
    }
}
