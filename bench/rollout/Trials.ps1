# Trials throw if a rollout misbehaves, and otherwise return what they measured.

function New-Sample {
    param([string] $Case, [double] $Seconds, [hashtable[]] $Responses)
    $failed = $Responses.Where({ $_['error'] }).Count
    [pscustomobject]@{ Case = $Case; Seconds = [math]::Round($Seconds, 3); Requests = $Responses.Count; Failed = $failed }
}

# A good release completes with no failed request. The time excludes the retirement of the old version.
# With -Busy, two processes for each core compute while the rollout runs.
function Test-GoodRelease {
    param([pscustomobject] $Demo, [string] $Case = 'good release', [hashtable] $With = @{}, [switch] $Busy)
    $release = New-ShopRelease -Demo $Demo
    $plan = @{ Node = $Demo.VmNodes; Wave = '25%', '100%' } + $With
    $processes = $Busy ? 2 * [Environment]::ProcessorCount : 0
    $clock = [Diagnostics.Stopwatch]::new()
    $responses = Invoke-UnderLoad $Demo {
        # The gates' baseline must come from an idle machine.
        if ($processes) { Wait-Workload -Demo $Demo -Requests 500 }
        $spinners = @(for ($i = 0; $i -lt $processes; $i++) { Start-Process sha256sum /dev/zero -PassThru })
        $clock.Start()
        try { $release | Invoke-AppUpgrade @plan 6>$null }
        finally { $spinners | Stop-Process }
        $clock.Stop()
        $release | Invoke-AppUpgrade @plan -Retire 6>$null
        $Demo.Driver.Stable = "$($release.Version)"
    }
    New-Sample -Case $Case -Seconds $clock.Elapsed.TotalSeconds -Responses $responses
}

# A bad release is rolled back without ever starting on another node. The time is how long it had clients.
function Test-BadRelease {
    param([pscustomobject] $Demo, [string] $Fault)
    $release = New-ShopRelease -Demo $Demo -Fault $Fault
    $reason = @{ crash = 'crashed|requests failed'; errors = 'requests failed'; slow = 'latency' }[$Fault]
    $responses = Invoke-UnderLoad $Demo -AllowErrors { Invoke-FailingUpgrade -Demo $Demo -Release $release -Reason $reason }
    $canary, $others = $Demo.Hosts
    foreach ($node in $others) {
        if (Get-OrderLog -Node $node -Version $release.Version) { throw "The bad release ran on $($node.Name)." }
    }
    $failed = $responses.Where({ $_['error'] -and $_.store -ne $canary.Name })
    if ($failed) { throw "$($failed.Count) requests to other nodes failed. At $($failed[0].store): $($failed[0].error)" }
    $served = Measure-ServingTime -Responses $responses -Version $release.Version
    New-Sample -Case "bad release: $Fault" -Seconds ($served.Maximum - $served.Minimum) -Responses $responses
}

# A gate script fails when every node is promoted. The time runs from there to the new version's last response.
function Test-FailedGate {
    param([pscustomobject] $Demo)
    $release = New-ShopRelease -Demo $Demo
    $gate = @{ Ran = 0 }
    $plan = @{
        ObserveSec = 0
        Gate       = {
            $gate.Ran = [DateTimeOffset]::UtcNow.ToUnixTimeMilliseconds() / 1000
            $args[0].Phase -ne 'Wave'
        }.GetNewClosure()
    }
    $responses = Invoke-UnderLoad $Demo { Invoke-FailingUpgrade -Demo $Demo -Release $release -Reason 'Script 1' -With $plan }
    $served = Measure-ServingTime -Responses $responses -Version $release.Version
    New-Sample -Case 'failed gate' -Seconds ($served.Maximum - $gate.Ran) -Responses $responses
}

function Invoke-FailingUpgrade {
    param([pscustomobject] $Demo, [psobject] $Release, [string] $Reason, [hashtable] $With = @{})
    try { $Release | Invoke-AppUpgrade -Node $Demo.VmNodes -Canary $Demo.VmNodes[0].Name @With 6>$null }
    catch {
        if ($_.FullyQualifiedErrorId -notlike 'RolloutFailed,*' -or "$_" -notmatch $Reason) { throw }
        Write-Done -Demo $Demo "$_"
        return
    }
    throw "The rollout of $($Release.Version) completed, but should have failed."
}

function Measure-ServingTime {
    param([hashtable[]] $Responses, [string] $Version)
    $served = $Responses.Where({ $_['server'] -eq $Version -and $_['response'] })
    if (-not $served) { throw "Version $Version served no request." }
    # Each response has nginx's time.
    $served.ForEach({ [double]$_.response }) | Measure-Object -Minimum -Maximum
}
