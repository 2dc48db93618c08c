# Runs and counts the tests for build.ps1. Dot-source it after Steps.ps1; it uses build.ps1's $out.
# A suite is a program that writes its results as JUnit XML. Its log and results are out/test-results/NAME.log and NAME.xml.

function New-Suite {
    param([string] $Name, [string] $Program, [string[]] $Arguments)
    [pscustomobject]@{
        Name = $Name; Program = $Program; Arguments = $Arguments; Process = $null; Clock = $null
        TimeLimit = '30m'; Environment = @{}; Slots = 3
        Log = Join-Path $out "test-results/$Name.log"; Results = Join-Path $out "test-results/$Name.xml"
    }
}

function New-XunitSuite {
    param([string] $Project, [string[]] $Filter = @(), [string] $Name = $Project)
    New-Suite -Name $Name -Program "tests/$Project/bin/Release/net10.0/$Project" -Arguments @(
        $Filter
        # Tests wait more than they compute, too. One that hangs is named in the log.
        '-noColor', '-noLogo', '-maxThreads', '4', '-longRunning', '300', '-result-jUnit')
}

function New-PesterSuite {
    param([string] $Tag, [string[]] $Path = 'tests/Pester', [string] $Name = "Pester.$Tag")
    New-Suite -Name $Name -Program (Join-Path $PSHOME pwsh) -Arguments @(
        '-NoLogo', '-NoProfile', '-NonInteractive', '-File', 'tests/Pester/Invoke-Suite.ps1', '-Tag', $Tag
        $Path
        '-ResultPath')
}

# The suites of the test task. The daemon's tests with real routers and guests, or many daemons, are integration tests.
function Get-TaggedSuite {
    param([string[]] $Tag)
    $real = 'Routing.', 'Floods.', 'Guests.', 'Daemon.Simulation', 'Releases.PowerCut', 'State.MissingField' |
        ForEach-Object { "VersionManager.ProxyService.Tests.$_*" }
    $Tag | ForEach-Object { New-PesterSuite $_ }
    if ('Integration' -in $Tag) {
        New-XunitSuite ProxyService.Tests -Filter ($real | ForEach-Object { '-class', $_ }) -Name ProxyService.Integration
    }
    if ('Unit' -in $Tag) {
        $others = $real | ForEach-Object { '-class-', $_ }
        Get-ChildItem tests -Directory -Filter '*.Tests' -Name | ForEach-Object { New-XunitSuite $_ -Filter $others }
    }
}

# Files of data safety tests that share a process in a full run, because a new one spends ten seconds on compiling. The longest
# groups are first, so that no suite runs alone at the end. A file that calls Get-TestFleet needs a process of its own.
$script:SafetyGroups = [ordered]@{
    RedisTopologies     = 'RedisTopologies'
    PostgresqlRollbacks = 'Postgresql', 'PostgresqlFaults', 'PostgresqlFullRollback', 'PostgresqlPlanting', 'PostgresqlReverse'
    PostgresqlClusters  = 'PostgresqlPatroni', 'PostgresqlRehearsal', 'PostgresqlStandbys'
    MysqlSwitches       = 'MysqlReplicas', 'MysqlVerification'
    MysqlCopies         = 'DebianRelease', 'MariadbDifferential', 'MariadbHost', 'MysqlDifferential'
    EtcdSwitches        = 'EtcdCutover', 'EtcdDifferential', 'EtcdGuards', 'EtcdTls'
    RedisSwitches       = 'Redis', 'RedisComparison', 'RedisConfig', 'RedisCopy', 'RedisDifferential', 'RedisEarlierReleases',
        'RedisRehearsal', 'RedisVerification'
    Imports             = 'EtcdHandover', 'EtcdReleased', 'PostgresqlAdoption', 'PostgresqlImport', 'PostgresqlPooler'
    PostgresqlCopies    = 'PostgresqlCompatibility', 'PostgresqlConfiguration', 'PostgresqlConsumers', 'PostgresqlDifferential',
        'PostgresqlExtensions'
    PowerCuts           = 'HandoverFaults', 'PowerCut', 'RecipePowerCuts'
    Deployments         = 'Conformance', 'Deployment', 'RolloutData'
    Hosts               = 'HardenedSsh', 'HookServer', 'RedisHandover', 'RedisHosts', 'WebHandover'
}

# One suite for each file with one of the tags, or for each group: together they would exceed a suite's time limit.
function Get-FileSuite {
    param([string[]] $Tag, [string[]] $Name, [switch] $Grouped)
    $tagged = "-Tag [\w, ']*($($Tag -join '|'))"
    $files = Get-ChildItem tests/Pester -Recurse -Filter '*.Tests.ps1' |
        Where-Object { Select-String -LiteralPath $_ -Pattern $tagged -CaseSensitive -Quiet }
    $selected = foreach ($pattern in $Name -split ',') {
        $found = $files | Where-Object Name -Like "$pattern.Tests.ps1"
        if (-not $found) {
            throw "No test file tagged $($Tag -join ' or ') matches '$pattern'. There are: $($files.Name -replace '\.Tests\.ps1')"
        }
        $found
    }
    $groups = @($script:SafetyGroups.Keys)
    $placed = foreach ($file in $selected | Select-Object -Unique) {
        $title = $file.Name -replace '\.Tests\.ps1'
        $group = $groups | Where-Object { $file.Directory.Name -eq 'DataSafety' -and $title -in $script:SafetyGroups[$_] }
        [pscustomobject]@{
            Path = $file.FullName; Rank = $group ? $groups.IndexOf($group) : $groups.Count
            Suite = "$($file.Directory.Name).$($Grouped -and $group ? $group : $title)"
        }
    }
    foreach ($suite in $placed | Group-Object Suite | Sort-Object { $_.Group[0].Rank }, Name) {
        $made = New-PesterSuite -Tag ($Tag -join ',') -Path ($suite.Group.Path | Sort-Object) -Name $suite.Name
        # These short files and the last groups wait more than they compute.
        if ($Grouped -and $suite.Group[0].Rank -eq $groups.Count) { $made.Slots = 4 }
        $made
    }
}

# What the Pester tests need besides the product.
function Build-PesterSupport {
    Build-Project 'the Pester folder' tests/Pester
    Build-Project 'the fake nodes' tests/FakeNode
}

# Runs suites of real servers, and keeps the results of other suites.
function Invoke-FileSuite {
    param([object[]] $Suites)
    $null = New-Item -ItemType Directory -Path (Join-Path $out 'test-results') -Force
    Remove-Item -LiteralPath $Suites.Results -ErrorAction Ignore
    Write-TestSummary @(Invoke-Suite $Suites)
}

# The time that an average core has been idle or waiting for the disk since boot, in seconds.
function Get-IdleTime {
    $total, $cores = (Get-Content /proc/stat) -like 'cpu*'
    ((-split $total)[4, 5] | Measure-Object -Sum).Sum / 100 / @($cores).Count
}

# Runs suites in this order. Each starts when fewer than its Slots are running; three usually keep two cores busy.
function Invoke-Suite {
    param([object[]] $Suites)
    $waiting = [Collections.Generic.List[object]]::new($Suites)
    $running = [Collections.Generic.List[object]]::new()
    $idle, $clock = (Get-IdleTime), [Diagnostics.Stopwatch]::StartNew()
    try {
        while ($waiting.Count + $running.Count -gt 0) {
            while ($waiting.Count -gt 0 -and $running.Count -lt $waiting[0].Slots) {
                $running.Add((Start-Suite $waiting[0]))
                $waiting.RemoveAt(0)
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
    $start = [Diagnostics.ProcessStartInfo]::new('sh')
    # The limit ends a suite that hangs. 0 is no limit.
    $line = 'log=$1; shift; exec timeout --kill-after=60 "$@" >"$log" 2>&1 </dev/null'
    '-c', $line, 'suite', $Suite.Log, $Suite.TimeLimit, $Suite.Program + $Suite.Arguments + $Suite.Results |
        ForEach-Object { $start.ArgumentList.Add($_) }
    # Short-lived .NET processes spend a quarter of their CPU time on recompiling. Only the suites that compute gain from it.
    if ($Suite.Name -in 'ProxyService.Integration', 'GatewayService.Tests') { $start.Environment['DOTNET_TC_CallCounting'] = '0' }
    elseif ($Suite.Name -notlike '*.Tests' -or $Suite.Name -eq 'ProxyService.Tests') {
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

# Counts a suite's results. A suite that crashed, hung or ran no test has failed, whatever its results say.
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
    if ($failed.Count -eq 0 -and ($status -ne 0 -or $passed -eq 0)) {
        $failures = @("    $($Suite.Name) ended with status $status and $passed tests passed. Its last output:") +
            (Get-Content $Suite.Log -Tail 20 | ForEach-Object { "      $_" })
    }
    $count = [pscustomobject]@{
        Name = $Suite.Name; Passed = $passed; Failed = $failures ? [math]::Max(1, $failed.Count) : 0; Skipped = $skipped.Count
        Seconds = [math]::Round($Suite.Clock.Elapsed.TotalSeconds); Failures = $failures
        Skips = @($skipped | ForEach-Object { Format-Skip $_ })
    }
    Complete-Step $Suite.Name "$($count.Passed) passed, $($count.Failed) failed, $($count.Skipped) skipped"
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
