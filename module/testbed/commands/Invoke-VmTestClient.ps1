<#
.SYNOPSIS
    Sends requests to testbed hosts during an action, such as an upgrade, and reports which succeeded.
.DESCRIPTION
    Each host gets one client on this machine, which runs the request again and again. The action starts once every client's first
    request has succeeded, and each client sends one more request after it. The clients are always stopped, also if the action
    fails.

    A request fails if it throws, writes an error, returns $false, or runs a program that exits with a non-zero code. Failures are
    counted, not retried.
.EXAMPLE
    $get = { param($address) curl -fsS --max-time 10 "http://${address}:8080/" }
    $clients = Invoke-VmTestClient $hosts $get -During { Invoke-AppUpgrade ./shop-2.0 -Node $nodes }
    foreach ($client in $clients) { $client.Failed | Should -Be 0 -Because "$($client.Errors)" }

    Asserts that no HTTP request fails during an upgrade.
.OUTPUTS
    One object per host: Name, Address, Succeeded and Failed (counts), Acknowledged (the numbers of the successful requests),
    Errors (one message per failure) and Longest (the duration of the slowest request).
#>
function Invoke-VmTestClient {
    [CmdletBinding()]
    [OutputType([pscustomobject])]
    param(
        # Hosts from New-VmTestbed or Use-VmTestbed.
        [Parameter(Mandatory, Position = 0)]
        [ValidateScript({ $_.PSObject.Properties['Address'] -and $_.PSObject.Properties['Name'] },
            ErrorMessage = 'Pass hosts from New-VmTestbed or Use-VmTestbed.')]
        [pscustomobject[]] $Node,

        # One request. Its arguments are the host's address, the request's number from 1, and -ArgumentList. It runs in another
        # runspace, without your variables and functions.
        [Parameter(Mandatory, Position = 1)]
        [scriptblock] $Request,

        # The action. Its output is discarded.
        [Parameter(Mandatory)]
        [scriptblock] $During,

        # Further arguments of the request.
        [ValidateNotNull()]
        [object[]] $ArgumentList = @(),

        # The pause between a client's requests.
        [ValidateRange(0, 10000)]
        [int] $IntervalMilliseconds = 20,

        # How long to wait for a client's first request, and for its last.
        [ValidateRange(1, 3600)]
        [int] $TimeoutSeconds = 60
    )
    $clients = [Collections.Generic.List[pscustomobject]]::new()
    try {
        foreach ($one in $Node) { $clients.Add((Start-TestClient $one $Request $ArgumentList $IntervalMilliseconds)) }
        foreach ($client in $clients) {
            Wait-TestClient $client $TimeoutSeconds
            if (-not $client.Record.Acknowledged.Contains(1)) {
                throw (New-TestbedError FirstRequestFailed InvalidResult $client.Record.Name (
                        "The action was not started, because the first request failed: $($client.Record.Errors[0])"))
            }
        }
        $null = & $During
        foreach ($client in $clients) { $client.Record.Stop = $true }
        foreach ($client in $clients) { Wait-TestClient $client $TimeoutSeconds -Last }
    }
    finally {
        # This also kills a program that a request still runs.
        foreach ($client in $clients) { $client.Shell.Dispose() }
    }
    foreach ($record in $clients.Record) {
        [pscustomobject]@{
            Name         = $record.Name
            Address      = $record.Address
            Succeeded    = $record.Acknowledged.Count
            Failed       = $record.Errors.Count
            Longest      = $record.Longest
            Acknowledged = $record.Acknowledged.ToArray()
            Errors       = $record.Errors.ToArray()
        }
    }
}
