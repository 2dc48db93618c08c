# Runs and counts the suites of Suites.ps1. Dot-source it after Steps.ps1; it uses build.ps1's $out.

. (Join-Path $PSScriptRoot 'Suites.ps1')
. (Join-Path $PSScriptRoot 'Tiers.ps1')
. (Join-Path $PSScriptRoot 'PassedSuites.ps1')

# Runs suites of real servers, and keeps the results of other suites.
function Invoke-FileSuite {
    param([object[]] $Suites)
    Write-TestSummary @(Invoke-Suite (Get-OrderedSuite $Suites))
}

# The time that an average core has been idle or waiting for the disk since boot, in seconds.
function Get-IdleTime {
    $total, $cores = (Get-Content /proc/stat) -like 'cpu*'
    ((-split $total)[4, 5] | Measure-Object -Sum).Sum / 100 / @($cores).Count
}

# Runs suites in this order, three at a time. A scenario's clients and servers use CPU time for as long as it lasts, so a third
# scenario starts only when no other suite is left.
function Invoke-Suite {
    param([object[]] $Suites)
    $waiting = [Collections.Generic.List[object]]::new($Suites)
    $running = [Collections.Generic.List[object]]::new()
    $idle, $clock = (Get-IdleTime), [Diagnostics.Stopwatch]::StartNew()
    try {
        while ($waiting.Count + $running.Count -gt 0) {
            while ($waiting.Count -gt 0 -and $running.Count -lt 3) {
                $next = $running.Where({ $_.IsScenario }).Count -lt 2 ? 0 : $waiting.FindIndex({ -not $args[0].IsScenario })
                $next = [math]::Max($next, 0)
                if ($running.Count -gt 0 -and ($running[0].RunsAlone -or $waiting[$next].RunsAlone)) { break }
                $running.Add((Start-Suite $waiting[$next]))
                $waiting.RemoveAt($next)
            }
            Start-Sleep -Milliseconds 200
            foreach ($suite in $running.ToArray()) {
                if ($suite.Process.HasExited) {
                    Receive-Suite $suite
                    $null = $running.Remove($suite)
                }
            }
        }
        $idle = (Get-IdleTime) - $idle
        [Console]::Error.WriteLine(('{0,7:n1} s  All suites: cores idle for {1:n0} s' -f $clock.Elapsed.TotalSeconds, $idle))
    }
    finally {
        # After Ctrl-C: each suite leads a process group of its own, and gets a minute to clean up.
        foreach ($suite in $running) { & kill -INT -- "-$($suite.Process.Id)" }
        foreach ($suite in $running) {
            if (-not $suite.Process.WaitForExit(60000)) { & kill -KILL -- "-$($suite.Process.Id)" }
        }
    }
}

function Start-Suite {
    param($Suite)
    $null = [IO.Directory]::CreateDirectory((Split-Path $Suite.Results))
    [IO.File]::Delete($Suite.Results)
    $start = [Diagnostics.ProcessStartInfo]::new('sh')
    # The limit ends a suite that hangs. 0 is no limit.
    $line = 'log=$1; shift; exec timeout --kill-after=60 "$@" >"$log" 2>&1 </dev/null'
    '-c', $line, 'suite', $Suite.Log, $Suite.TimeLimit, $Suite.Program + $Suite.Arguments + $Suite.Results |
        ForEach-Object { $start.ArgumentList.Add($_) }
    # The demo keeps the testbed that users get.
    if ($Suite.Name -ne 'Pester.Demo') { $start.Environment['VM_TESTBED_QUICK'] = '1' }
    $start.Environment['DOTNET_EnableWriteXorExecute'] = '0'
    # Some tests run build.ps1, whose steps would replace those of this run.
    $null = $start.Environment.Remove('VM_RUNNING_STEPS')
    # Optimizing takes a quarter of a short-lived .NET process's CPU time. Only the suites that compute gain from it.
    if ($Suite.Name -match '^(Pester|DataSafety|ServerCases)\.') {
        $start.Environment['DOTNET_JITMinOpts'] = '1'
        $start.Environment['DOTNET_TC_CallCounting'] = '0'
    }
    elseif ($Suite.Name -in 'ProxyService.Integration', 'ProxyService.Tests', 'GatewayService.Tests') {
        $start.Environment['DOTNET_TC_CallCountThreshold'] = '1000'
    }
    foreach ($name in $Suite.Environment.Keys) { $start.Environment[$name] = $Suite.Environment[$name] }
    $Suite.Clock = Start-Step $Suite.Name
    $Suite.Process = [Diagnostics.Process]::Start($start)
    $Suite
}

# Reads the test cases of a results file. A crashed suite leaves none, or a truncated one, of which nothing counts.
function Read-Result {
    param([string] $Path)
    if (-not (Test-Path $Path)) { return }
    $results = [xml]::new()
    try { $results.Load($Path) } catch [Xml.XmlException] { return }
    $results.SelectNodes('//testcase')
}

# Counts a suite's results. A suite that crashed, hung or has no test has failed, whatever its results say.
function Receive-Suite {
    param($Suite)
    $cases = @(Read-Result $Suite.Results)
    $failed = @($cases | Where-Object { $_.SelectSingleNode('failure|error') })
    # Pester lists the tests of other tags too.
    $cases = @($cases | Where-Object { $_.GetAttribute('status') -ne 'NotRun' })
    $skipped = @($cases | Where-Object { $_.SelectSingleNode('skipped') })
    $passed = $cases.Count - $failed.Count - $skipped.Count
    $failures = @($failed | ForEach-Object { Format-Failure $_ })
    $status = $Suite.Process.ExitCode
    if ($failed.Count -eq 0 -and ($status -ne 0 -or $cases.Count -eq 0)) {
        $failures = @("    $($Suite.Name) ended with status $status and $passed tests passed. Its last output:") +
            (Get-Content $Suite.Log -Tail 20 | ForEach-Object { "      $_" })
    }
    # Pester's results lack the error of a failed BeforeAll. Only its log has it.
    $block = Select-String -LiteralPath $Suite.Log -Pattern '^ {0,3}\[-\] (Describe|Context) ' -Context 0, 6 -List
    if ($failures -and $block) { $failures = @(@($block.Line) + $block.Context.PostContext -replace '^', '    ') + $failures }
    $count = [pscustomobject]@{
        Name = $Suite.Name; Passed = $passed; Failed = $failures ? [math]::Max(1, $failed.Count) : 0; Skipped = $skipped.Count
        Seconds = [math]::Round($Suite.Clock.Elapsed.TotalSeconds); Failures = $failures
        Skips = @($skipped | ForEach-Object { Format-Skip $_ })
    }
    Complete-Step $Suite.Name "$($count.Passed) passed, $($count.Failed) failed, $($count.Skipped) skipped"
    # A run that is cut off never reaches its summary.
    $failures | Select-Object -First 12 | ForEach-Object { [Console]::Error.WriteLine($_) }
    $count
}

function Format-Failure {
    param($Case)
    $why = $Case.SelectSingleNode('failure|error')
    "    $($Case.GetAttribute('classname')) $($Case.GetAttribute('name'))"
    "$($why.GetAttribute('message'))`n$($why.InnerText)" -split '\r?\n' |
        Where-Object { $_.Trim() } | ForEach-Object { "      $_" }
}

function Format-Skip {
    param([Xml.XmlElement] $Case)
    $why = $Case.SelectSingleNode('skipped')
    "    $($Case.GetAttribute('name')) $($why.GetAttribute('message') -replace '^Exception: ')".TrimEnd()
}

# Writes the failures with their reasons at the end: the end of a long log is the part that is kept and read.
function Write-TestSummary {
    param($Results)
    $skips = @($Results | ForEach-Object { $_.Skips })
    if ($skips) {
        Write-Host "`n== What was skipped"
        $skips | Write-Host
    }
    $failures = @($Results | ForEach-Object { $_.Failures })
    if ($failures) {
        Write-Host "`n== What failed (the logs are in out/test-results)"
        $failures | Write-Host
    }
    $Results | Format-Table Name, Passed, Failed, Skipped, Seconds | Out-Host
    $sum = @{}
    foreach ($column in 'Passed', 'Failed', 'Skipped') { $sum[$column] = ($Results | Measure-Object $column -Sum).Sum }
    $line = '{0} passed, {1} failed' -f $sum.Passed, $sum.Failed
    if ($sum.Skipped -gt 0) { $line += ', {0} skipped' -f $sum.Skipped }
    Write-Host $line
    if ($sum.Failed -gt 0 -or $sum.Passed -eq 0) { exit 1 }
}
