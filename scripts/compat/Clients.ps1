# The clients. Each exits when its input ends, so none outlives the run.

function Start-Client {
    param([psobject] $Run, [string] $Application, [string] $Name, [string[]] $Command, [string[]] $StoredAt = @())
    $log = Join-Path $Run.Folder "$Name.log"
    $start = [Diagnostics.ProcessStartInfo]::new($Command[0], [string[]](@($Command | Select-Object -Skip 1) + $log))
    $start.RedirectStandardInput = $true
    $process = [Diagnostics.Process]::Start($start)
    $Run.Clients.Add(@{ Application = $Application; Name = $Name; Log = $log; StoredAt = $StoredAt; Process = $process })
}

function Start-Load {
    param([psobject] $Run)
    $addresses = @($Run.Hosts | ForEach-Object Address)
    $writer = Join-Path $PSScriptRoot 'writer.sh'
    foreach ($kind in 'redis-session', 'redis') {
        Start-Client -Run $Run -Application redis -Name $kind -Command $writer, $kind, $addresses[0] -StoredAt $addresses
    }
    foreach ($address in $addresses) {
        Start-Client -Run $Run -Application notes -Name "notes-$address" -Command $writer, 'notes', $address -StoredAt $address
    }
    foreach ($transport in 'tcp', 'udp') {
        Start-Client -Run $Run -Application sourcerouter -Name "sourcerouter-$transport" -Command @(
            (Get-DemoArtifact -Demo $Run -Path 'sourcerouter/1.0/sourcerouter'), 'client', '--nodes', ($addresses -join ',')
            '--concurrency', 1, '--transport', $transport, '--timeout', 30, '--output')
    }
}

# A client's results so far: the number of successful requests, the acknowledged keys, and the failures.
function Read-Client {
    param([hashtable] $Client)
    $lines = @(if (Test-Path $Client.Log) { [IO.File]::ReadAllLines($Client.Log) })
    $keys = @($lines -like 'ok *' -replace '^ok ')
    $lookups = 0
    foreach ($second in $lines -like '{"kind":"second"*}' | ConvertFrom-Json -AsHashtable) {
        foreach ($count in $second.versions.Values) { $lookups += $count }
    }
    @{ Succeeded = $keys.Count + $lookups; Keys = $keys; Failures = @($lines -match '^(failed|\{"kind":"failure")') }
}

function Assert-NoFailure {
    param([hashtable] $Client)
    $failures = (Read-Client $Client).Failures
    if ($failures) { throw "$($failures.Count) requests of $($Client.Name) failed. The first: $($failures[0])" }
}

# Waits until every client has completed further requests.
function Wait-Load {
    param([psobject] $Run)
    foreach ($client in $Run.Clients) {
        $before = (Read-Client $client).Succeeded
        Wait-Condition -Demo $Run -What "$($client.Name) makes progress" -Condition {
            Assert-NoFailure $client
            (Read-Client $client).Succeeded -gt $before
        }
    }
}

function Stop-Load {
    param([psobject] $Run, [string[]] $Application)
    foreach ($client in $Run.Clients | Where-Object Application -In $Application) {
        if ($client.Process.HasExited) { throw "$($client.Name) exited early with status $($client.Process.ExitCode)." }
        $client.Process.StandardInput.Close()
        if (-not $client.Process.WaitForExit(1000 * $Run.TimeoutSeconds)) { throw "$($client.Name) does not exit." }
        Assert-NoFailure $client
    }
}
