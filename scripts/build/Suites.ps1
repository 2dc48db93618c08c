# Which suites each task of build.ps1 runs. It uses build.ps1's $out.
# A suite is a program that writes its results as JUnit XML. Its log and results are out/test-results/NAME.log and NAME.xml.

function New-Suite {
    param([string] $Name, [string] $Program, [string[]] $Arguments)
    [pscustomobject]@{
        Name = $Name; Program = $Program; Arguments = $Arguments; Process = $null; Clock = $null
        TimeLimit = '30m'; Environment = @{}; IsScenario = $Name -match '^(DataSafety|Long)\.'
        PesterTag = @(); PesterPath = $null; RunsAlone = $false
        Log = Join-Path $out "test-results/$Name.log"; Results = Join-Path $out "test-results/$Name.xml"
    }
}

function Get-XunitProgram {
    param([string] $Project)
    "tests/$Project/bin/Release/net11.0/$Project"
}

function New-XunitSuite {
    param([string] $Project, [string[]] $Filter = @(), [string] $Name = $Project)
    New-Suite -Name $Name -Program (Get-XunitProgram $Project) -Arguments @(
        $Filter
        # Tests wait more than they compute, too. One that hangs is named in the log.
        '-noColor', '-noLogo', '-maxThreads', '4', '-longRunning', '300', '-result-jUnit')
}

function New-PesterSuite {
    param([string] $Tag, [string] $Path = 'tests/Pester', [string] $Name = "Pester.$Tag")
    $suite = New-Suite -Name $Name -Program (Join-Path $PSHOME pwsh) -Arguments @(
        '-NoLogo', '-NoProfile', '-NonInteractive', '-File', 'tests/Pester/Invoke-Suite.ps1', '-Tag', $Tag
        $Path
        '-ResultPath')
    $suite.PesterTag, $suite.PesterPath = ($Tag -split ','), $Path
    $suite
}

# The suites of the test task. The daemon's tests with real routers and guests, or many daemons, are integration tests.
function Get-TaggedSuite {
    param([string[]] $Tag)
    $real = 'Routing.', 'Floods.', 'Guests.', 'Daemon.Simulation', 'Releases.PowerCut', 'State.MissingField' |
        ForEach-Object { "VersionManager.ProxyService.Tests.$_*" }
    $Tag -ne 'Servers' | ForEach-Object { New-PesterSuite $_ }
    if ('Integration' -in $Tag) {
        New-XunitSuite ProxyService.Tests -Filter ($real | ForEach-Object { '-class', $_ }) -Name ProxyService.Integration
    }
    if ('Unit' -in $Tag) {
        $others = $real | ForEach-Object { '-class-', $_ }
        Get-ChildItem tests -Directory -Filter '*.Tests' -Name | Where-Object { $_ -ne 'ServerCases.Tests' } |
            ForEach-Object { New-XunitSuite $_ -Filter $others }
    }
    if ('Servers' -in $Tag) { Get-ServerSuite '-trait', 'Servers=Debian' }
}

# One suite for each class of server cases that xUnit's filter selects. Only so does a class's time include its fixture's.
function Get-ServerSuite {
    param([string[]] $Filter = @())
    $classes = & (Get-XunitProgram ServerCases.Tests) @Filter -noLogo -noColor -list classes/json
    if ($LASTEXITCODE -ne 0) { throw "The server cases cannot be listed: $classes" }
    foreach ($class in $classes | ConvertFrom-Json) {
        New-XunitSuite ServerCases.Tests -Filter '-class', $class -Name ($class -replace '^VersionManager\.|Tests$')
    }
}

# The suite of one folder in tests/ServerCases.Tests/cases, such as redis/streams. It runs in each of its recipe's batches.
function Get-CaseSuite {
    param([string] $Case)
    if (-not (Test-Path -LiteralPath "tests/ServerCases.Tests/cases/$Case/expect")) {
        throw "There is no case '$Case' in tests/ServerCases.Tests/cases."
    }
    $recipe, $name = $Case -split '/'
    $filter = '-namespace', "*.$recipe", '-method', '*.Case'
    $suite = New-XunitSuite ServerCases.Tests -Filter $filter -Name "ServerCases.$recipe.$name"
    $suite.Environment.VM_CASE = $Case
    $suite
}

# One suite for each Pester file with one of the tags.
function Get-FileSuite {
    param([string[]] $Tag)
    $tagged = "\s-Tag [\w, ']*\b($($Tag -join '|'))\b"
    Get-ChildItem tests/Pester -Recurse -Filter '*.Tests.ps1' |
        Where-Object { Select-String -LiteralPath $_ -Pattern $tagged -CaseSensitive -Quiet } |
        ForEach-Object {
            New-PesterSuite -Tag ($Tag -join ',') -Path $_ -Name "$($_.Directory.Name).$($_.Name -replace '\.Tests\.ps1')"
        }
}

# The scenarios with these tags, and the server cases. Without names, it leaves out the classes that the test task runs.
function Get-DataSuite {
    param([string[]] $Tag, [string[]] $Name)
    if (-not $Name) { return @(Get-FileSuite $Tag) + @(Get-ServerSuite '-trait-', 'Servers=Debian') }
    Select-Suite (@(Get-FileSuite $Tag) + @(Get-ServerSuite)) $Name
}

# The suites that wildcards match, and those of case folders. A name can be a list with commas.
function Select-Suite {
    param([object[]] $Suites, [string[]] $Name)
    if (-not $Name) { return $Suites }
    $selected = foreach ($pattern in $Name -split ',') {
        $found = $pattern.Contains('/') ? (Get-CaseSuite $pattern) : ($Suites | Where-Object Name -Like "*.$pattern")
        if (-not $found) { throw "No scenario or class matches '$pattern'. There are: $($Suites.Name -replace '^.*\.')" }
        $found
    }
    $selected | Group-Object Name | ForEach-Object { $_.Group[0] }
}

# Puts the longest suites first, so that none of them runs alone at the end.
function Get-OrderedSuite {
    param([object[]] $Suites)
    $scenarios = 'EarlierDaemons', 'MysqlReplicas', 'RedisTopologies', 'PowerCuts', 'PostgresqlHost', 'PostgresqlPatroni', 'Etcd',
        'Mariadb'
    $long = 'Pester.Integration', 'ProxyService.Integration', 'Pester.Unit', 'ProxyService.Tests'
    $long += $scenarios -replace '^', 'DataSafety.'
    $Suites | Sort-Object { -not $_.RunsAlone }, { $_.Name -notin $long }, { $long.IndexOf($_.Name) }, Name
}

# What the scenarios and server cases need besides the product.
function Build-DataTest {
    Build-Project 'the Pester folder' tests/Pester
    Build-Project 'the fake nodes' tests/FakeNode
    Build-Project 'the server cases' tests/ServerCases.Tests
}
