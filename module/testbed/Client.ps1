# The clients of Invoke-VmTestClient: one runspace per host, which repeats a request.

# Runs in a client's runspace. Only this loop writes to the record, except for Stop.
$script:clientLoop = {
    param([hashtable] $Record, [string] $Request, [object[]] $Arguments, [int] $IntervalMilliseconds)
    $ErrorActionPreference = 'Stop'
    $PSNativeCommandUseErrorActionPreference = $true
    $ProgressPreference = 'SilentlyContinue'
    $send = [scriptblock]::Create($Request)
    $number = 0
    do {
        # The last request starts after the action has finished.
        $last = $Record.Stop
        $number++
        $output = [Collections.Generic.List[object]]::new()
        $clock = [Diagnostics.Stopwatch]::StartNew()
        try {
            # The one-pass loop catches a stray break or continue, which would otherwise end the client or skip the record.
            $returned = $false
            do {
                & $send $Record.Address $number @Arguments 2>&1 | ForEach-Object { $output.Add($_) }
                $returned = $true
            } while ($false)
            if (-not $returned) { throw 'The request used break or continue outside a loop.' }
            if ($output.Where({ $_ -is [bool] -and -not $_ }).Count) { throw 'The request returned false.' }
            $Record.Acknowledged.Add($number)
        }
        catch { $Record.Errors.Add("request $number to $($Record.Name): $_ $($output.Where({ $_ -isnot [bool] }))".Trim()) }
        if ($clock.Elapsed -gt $Record.Longest) { $Record.Longest = $clock.Elapsed }
        $Record.Finished = $number
        if (-not $last) { Start-Sleep -Milliseconds $IntervalMilliseconds }
    } until ($last)
    $Record.Complete = $true
}

function Start-TestClient {
    param([pscustomobject] $Node, [scriptblock] $Request, [object[]] $ArgumentList, [int] $IntervalMilliseconds)
    $record = [hashtable]::Synchronized(@{
            Name = $Node.Name; Address = $Node.Address; Longest = [timespan]::Zero; Finished = 0; Stop = $false; Complete = $false
            Acknowledged = [Collections.Generic.List[int]]::new(); Errors = [Collections.Generic.List[string]]::new()
        })
    $shell = [powershell]::Create()
    $null = $shell.Runspace.SessionStateProxy.Path.SetLocation([WildcardPattern]::Escape((Get-Location -PSProvider FileSystem)))
    $null = $shell.AddScript("$script:clientLoop").AddParameters(@{
            Record = $record; Request = "$Request"; Arguments = $ArgumentList; IntervalMilliseconds = $IntervalMilliseconds
        })
    [pscustomobject]@{ Record = $record; Shell = $shell; Run = $shell.BeginInvoke() }
}

# Waits for a client's first request, or with -Last for its last.
function Wait-TestClient {
    param([pscustomobject] $Client, [int] $TimeoutSeconds, [switch] $Last)
    $record = $Client.Record
    $clock = [Diagnostics.Stopwatch]::StartNew()
    while (-not $Client.Run.IsCompleted -and ($Last -or $record.Finished -eq 0)) {
        if ($clock.Elapsed.TotalSeconds -gt $TimeoutSeconds) {
            throw (New-TestbedError RequestTimeout OperationTimeout $record.Name (
                    "Request $($record.Finished + 1) to $($record.Name) did not finish within $TimeoutSeconds s."))
        }
        Start-Sleep -Milliseconds 10
    }
    if ($Client.Run.IsCompleted -and -not $record.Complete) {
        throw (New-TestbedError ClientExited InvalidResult $record.Name (
                "The client of $($record.Name) exited early. End a request with return or throw, not with exit."))
    }
}
