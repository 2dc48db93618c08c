<#
.SYNOPSIS
    Builds, tests, runs and measures VersionManager.
.DESCRIPTION
    The tasks:
      Build    makes the daemon, the gateway, the recipes' program, the module and the samples in out/
      Test     builds, then runs the unit tests, the linters, the main demo and the cases of Debian's servers, or those of -Tag
      Safety   builds, then runs the other server cases and the scenarios (Pester tag DataSafety), or with -Name some of either;
               -Seed and -Count choose the seeds of the differential tests, and -CI runs only CI's share
      Full     builds, then runs the suites that CI leaves out, or with -Name some of them, except those that have passed on this
               machine with the same inputs; -List only names the suites that it would run
      Timings  ranks the steps, test files and test cases of the last .ci/run by their time
      Coverage builds, then runs the xUnit suites, or those of -Suite and -Class, and reports line and branch coverage by project;
               -Folder lists what is untested in some folders
      Demo     builds, then runs the main demo (scripts/Start-Demo.ps1, which takes the other arguments), or with -Application
               cfs or irislog the upgrade of an application with state, with redis, postgresql or etcd a cutover under load,
               with django, nodejs, grpc or nginx the upgrade of a web application, or with shop a bad release that is caught
      Recipes  builds, then runs what Safety does and the tests with the Pester tag Long, or with -Name some of them
      Faults   builds, then breaks things during upgrades (tests/Start-FaultSuite.ps1, which takes the other arguments)
      Compat   builds, then upgrades a running fleet from an earlier commit (tests/Test-Compatibility.ps1, which takes -From)
      Fuzz     builds, then feeds the parsers with changed inputs (tests/Start-Fuzzing.ps1, which takes the other arguments)
      Simulate builds, then simulates fleets under faults (tests/Start-Simulation.ps1, which takes the other arguments)
      Bench    builds, then runs the benchmark with this name, which takes the other arguments:
                 datapath  the data path, beside the kernel's NAT and HAProxy (bench/)
                 upgrade   Invoke-DatabaseUpgrade, beside pg_upgradecluster (bench/Start-UpgradeBenchmark.ps1)
                 service   Invoke-ServiceUpgrade, beside a restart of all units (bench/Start-ServiceBenchmark.ps1)
                 compose   vmcompose, beside a dump and pg_upgrade (bench/Start-ComposeBenchmark.ps1)
                 web       HTTP clients (bench/)
                 mirror    what a shadow costs clients (bench/)
                 pauses    cutovers (bench/Start-PauseBenchmark.ps1)
                 handovers imports, restarts and exports (bench/Start-HandoverBenchmark.ps1)
                 rollouts  good and bad rollouts (bench/Start-RolloutBenchmark.ps1)
                 scale     large releases (bench/Start-ReleaseBenchmark.ps1)
                 spread    the 32-node demo, beside an earlier commit (bench/Start-SpreadBenchmark.ps1)
                 status    status commands on 500 fake nodes (bench/Start-StatusBenchmark.ps1)
                 paper     the paper's evaluation (bench/Start-PaperEvaluation.ps1)
               Without arguments, it runs datapath and web. The last seven names also work as tasks.
      Package  builds, then makes the module's .nupkg, its SBOM and checksums in out/package: for x86-64 and arm64 nodes
               with glibc 2.28 or newer, which needs micromamba, or with -HostOnly for nodes like this host
      Install  builds, then installs the module for the current user
      Document writes the generated pages and tables in docs from the source
      Format   formats the C# (CSharpier)
      Clean    removes the output of the other tasks
    Build, Demo, Test, Safety, Faults and Coverage make a quick build with a managed daemon, unless -Optimized is given.
    With -NoBuild, Safety, Coverage and Package use the last build. Package refuses one that is not optimized.
    ./build.sh installs the Debian packages that a task needs, restores PowerShell, and calls this with the same arguments.
    ./build.sh shell builds and opens an interactive PowerShell with the module loaded.
.EXAMPLE
    ./build.ps1 Demo -Nodes 12 -Isolation uml
.EXAMPLE
    ./build.ps1 Demo -Application cfs
.EXAMPLE
    ./build.ps1 Bench pauses -Part redis
#>
param(
    [ValidateSet('Build', 'Test', 'Demo', 'Faults', 'Fuzz', 'Simulate', 'Bench', 'Paper', 'Package', 'Document', 'Format',
        'Compat', 'Safety', 'Recipes', 'Pauses', 'Rollouts', 'Scale', 'Spread', 'Status', 'Install', 'Clean', 'Coverage',
        'Handovers', 'Timings', 'Full')]
    [string] $Task = 'Build',

    # Builds the programs as for a package, also for a task that would use a quick build.
    [switch] $Optimized
)

Set-StrictMode -Version 3.0
$ErrorActionPreference = 'Stop'
& (Join-Path $PSScriptRoot 'scripts/build/PlainOutput.ps1')
$out = Join-Path $PSScriptRoot 'out'
# How programs are compiled: see Directory.Build.props. A task that is not listed here never gets a quick build.
$script:flavor = if ($Optimized -or $Task -in 'Package', 'Install') { 'Shipped' }
elseif ($Task -in 'Build', 'Demo', 'Test', 'Safety', 'Faults', 'Coverage') { 'Quick' }
else { 'Optimized' }
. (Join-Path $PSScriptRoot 'scripts/build/Steps.ps1')
. (Join-Path $PSScriptRoot 'scripts/build/Tests.ps1')
. (Join-Path $PSScriptRoot 'scripts/build/Timings.ps1')
. (Join-Path $PSScriptRoot 'scripts/build/Coverage.ps1')
. (Join-Path $PSScriptRoot 'scripts/build/Package.ps1')
. (Join-Path $PSScriptRoot 'scripts/build/Release.ps1')

function Invoke-Build {
    param(
        # Applications with state to build, too, each in two versions.
        [ValidateSet('cfs', 'irislog')]
        [string[]] $Sample = @(),

        # Programs that only tests run, as parameters of Publish-Program.
        [hashtable[]] $TestProgram = @(),

        # What the task does not need, and therefore does not build.
        [ValidateSet('vmgateway', 'vmrecipe', 'sourcerouter', 'help')]
        [string[]] $Unneeded = @()
    )
    # An earlier release build for another architecture would be out of date.
    Get-ChildItem -LiteralPath $out -Filter 'vmproxy-linux-*' -ErrorAction Ignore | Remove-Item -Recurse
    $all = $TestProgram + @(Get-NodeProgram) + @($Sample + 'sourcerouter' | ForEach-Object { Get-SampleProgram $_ })
    $programs = @(Select-OutdatedProgram -Program $all -Unneeded $Unneeded)
    Build-Source @(
        $programs | Where-Object { $_['ReuseAssembly'] } | ForEach-Object Project
        'src/VersionManager.Cmdlets'
        if ('help' -notin $Unneeded) { 'src/VersionManager.HelpBuilder' }
    )
    Publish-Concurrently $programs
    if (-not (Test-Path -LiteralPath (Join-Path $out 'vmproxy/vmproxy'))) { Join-Daemon }
    if ('help' -notin $Unneeded) { Update-ModuleHelp }
    if ($script:flavor -ne 'Quick') { Add-PrecompiledAssembly }
    Copy-NodeProgram
    New-ModuleLink
    $lacking = Get-NodeProgramFile (Get-HostRuntime) | Where-Object { -not (Test-Path -LiteralPath $_) } | Split-Path -Leaf
    if ($lacking) { [Console]::Error.WriteLine("This build lacks $($lacking -join ' and '). './build.sh build' completes it.") }
}

function Invoke-Test {
    param(
        # The tests to run: Unit, Demo (the main demo), Servers (the cases of Debian's servers), Integration (real hosts, guests
        # and routers), or several, separated by commas.
        [ValidatePattern('^((Unit|Demo|Servers|Integration)(,|$))+$')]
        [string[]] $Tag = 'Unit,Demo,Servers'
    )
    # From a command line, several tags come as one word.
    $Tag = $Tag -split ',' -ne ''
    # First, so that the libraries are compiled once, with their analyzers.
    Build-Project 'the tests' VersionManager.slnx
    $router = @{ Name = 'the test router'; Project = 'tests/RouterHost'; File = 'RouterHost'; Destination = 'router' }
    Invoke-Build -TestProgram @(if ('Integration' -in $Tag) { $router + @{ ReuseAssembly = $true } })
    $null = New-Item -ItemType Directory -Path (Join-Path $out 'test-results') -Force
    Remove-Item (Join-Path $out 'test-results/*') -Recurse
    # Without these, the daemon's tests would start slower, managed builds.
    $env:VMPROXY_PATH = Join-Path $out 'vmproxy/vmproxy'
    $env:VMROUTER_PATH = 'Integration' -in $Tag ? (Join-Path $out 'router/RouterHost') : $null
    Write-TestSummary @(Invoke-Suite (Get-OrderedSuite (Get-TaggedSuite $Tag)))
}

function Invoke-Coverage {
    [CmdletBinding()]
    param(
        # The xUnit suites to run, without .Tests: wildcards, separated by commas.
        [string[]] $Suite = '*',

        # The test classes to run, as xUnit's patterns such as *TrafficTests, separated by commas. Each suite must have one.
        [string[]] $Class = @(),

        # The folders or files whose untested lines are listed, separated by commas.
        [string[]] $Folder = @(),

        # Uses the last build of the programs and the suites.
        [switch] $NoBuild
    )
    # The server cases run the recipes' native program, which is not measured.
    $names = foreach ($pattern in $Suite -split ',') {
        $found = (Get-ChildItem tests -Directory -Filter "$pattern.Tests" -Name) | Where-Object { $_ -ne 'ServerCases.Tests' }
        $found ?? $(throw "No folder in tests/ matches $pattern.Tests.")
    }
    $folders = @($Folder -split ',' -ne '' | ForEach-Object { Convert-Path -LiteralPath $_ })
    if (-not $NoBuild) {
        Build-Project 'the tests' VersionManager.slnx
        Invoke-Build
    }
    $report = Join-Path $out 'coverage.cobertura.xml'
    Measure-Coverage -Suite ($names | Select-Object -Unique) -Class $Class -Path $report
    $status = $LASTEXITCODE
    if (Test-Path -LiteralPath $report) { Write-CoverageReport -Path $report -Folder $folders }
    if ($status -ne 0) { throw "The tests exited with status $status, so the coverage is incomplete." }
}

function Invoke-Recipes {
    [CmdletBinding()]
    [Diagnostics.CodeAnalysis.SuppressMessage('PSUseSingularNouns', '', Justification = 'Named after the task.')]
    param(
        # As for Safety.
        [string[]] $Name = @()
    )
    Invoke-Build -Sample cfs, irislog
    Build-DataTest
    $suites = @(Get-DataSuite -Tag Long, DataSafety -Name $Name)
    Set-ExhaustiveRun $suites
    Invoke-FileSuite $suites
}

function Invoke-Full {
    [CmdletBinding()]
    param(
        # Suites of the full tier, as wildcards without Tests, separated by commas.
        [ValidatePattern('^[^/]*$', ErrorMessage = "Run a case folder with './build.sh safety -Name {0}'.")]
        [string[]] $Name = @(),

        # Names the suites that have not passed yet, and runs none.
        [switch] $List
    )
    # Read before the build, whose programs would lack a later edit.
    $inputs = Get-TestInput $flavor
    Build-DataTest
    $suites = @(Select-Suite @(Get-FullTierSuite) $Name)
    $pending = @($suites | Where-Object { -not (Get-PassedResult $_ $inputs) })
    if ($List) {
        [Console]::Error.WriteLine("$($pending.Count) of $($suites.Count) suites have not passed with the current inputs.")
        $skipping = $suites | ForEach-Object { Get-PassedResult $_ $inputs } | Where-Object Skipped | ForEach-Object Name
        if ($skipping) { [Console]::Error.WriteLine("These have passed with skips, and 'recipes -Name' repeats them: $skipping") }
        return $pending | ForEach-Object Name | Sort-Object
    }
    if ($pending) { Invoke-Build -Sample cfs, irislog }
    Set-ExhaustiveRun $suites
    Write-TestSummary @(Invoke-PendingSuite $suites $inputs)
}

function Invoke-Safety {
    [CmdletBinding()]
    param(
        # What to run, separated by commas: scenarios and classes of server cases, as wildcards without Tests, or case folders,
        # such as redis/streams.
        [string[]] $Name = @(),

        # The first seed of the seeded tests. This and -Count lift the time limit of a suite.
        [ValidateRange('Positive')]
        [int] $Seed,

        # How many seeds each seeded test runs.
        [ValidateRange('Positive')]
        [int] $Count,

        # Runs only the class of server cases and the parts of scenarios that CI runs.
        [switch] $CI,

        # Uses the build of an earlier Test or Safety.
        [switch] $NoBuild
    )
    if ($NoBuild) { Assert-Build }
    else {
        Invoke-Build
        Build-DataTest
    }
    $suites = @($CI ? (Select-Suite @(Get-CiDataSuite) $Name) : (Get-DataSuite -Tag DataSafety -Name $Name))
    foreach ($suite in $suites) {
        $suite.Environment.VM_TESTBED_PROGRAMS = Join-Path $out 'vmproxy'
        if ($Seed) { $suite.Environment.VM_SEED = "$Seed" }
        if ($Count) { $suite.Environment.VM_SEED_COUNT = "$Count" }
        if ($Seed -or $Count) { $suite.TimeLimit = '0' }
    }
    Invoke-FileSuite $suites
}

function Invoke-Timings {
    [Diagnostics.CodeAnalysis.SuppressMessage('PSUseSingularNouns', '', Justification = 'Named after the task.')]
    param()
    $steps = Join-Path $out 'steps.tsv'
    if (-not (Test-Path -LiteralPath $steps)) { throw 'There are no timings. Run .ci/run first.' }
    Get-TimingReport -StepLog $steps -ResultFolder (Join-Path $out 'test-results')
}

function Invoke-Demo {
    param(
        [ValidateSet('sourcerouter', 'cfs', 'irislog', 'redis', 'postgresql', 'etcd', 'mysql', 'mariadb',
            'django', 'nodejs', 'grpc', 'nginx', 'shop')]
        [string] $Application = 'sourcerouter'
    )
    $needed = switch ($Application) {
        'sourcerouter' { 'sourcerouter' }
        { $_ -in 'redis', 'postgresql', 'etcd', 'mysql', 'mariadb' } { 'vmrecipe' }
        default { 'vmgateway' }
    }
    $unneeded = 'vmgateway', 'vmrecipe', 'sourcerouter', 'help' -ne $needed
    Invoke-Build -Sample @($Application | Where-Object { $_ -in 'cfs', 'irislog' }) -Unneeded $unneeded
    if (Test-QuickBuild) { [Console]::Error.WriteLine('This build is not optimized. For real figures, add -Optimized.') }
    & (Join-Path $PSScriptRoot 'scripts/Start-Demo.ps1') -Application $Application -Artifacts $out @args
}

function Invoke-Faults {
    [Diagnostics.CodeAnalysis.SuppressMessage('PSUseSingularNouns', '', Justification = 'Named after the task.')]
    param(
        [ValidateSet('irislog', 'redis', 'postgresql', 'etcd', 'mysql', 'mariadb')]
        [string] $Application = 'irislog'
    )
    Invoke-Build -Sample @($Application | Where-Object { $_ -eq 'irislog' })
    & (Join-Path $PSScriptRoot 'tests/Start-FaultSuite.ps1') -Application $Application -Artifacts $out @args
}

function Invoke-Compat {
    Invoke-Build
    & (Join-Path $PSScriptRoot 'tests/Test-Compatibility.ps1') -Artifacts $out @args
}

function Invoke-Fuzz {
    Build-Project 'the parsers' tests/Fuzzing
    & (Join-Path $PSScriptRoot 'tests/Start-Fuzzing.ps1') @args
}

function Invoke-Simulate {
    Build-Project 'the simulation' tests/Simulation
    & (Join-Path $PSScriptRoot 'tests/Start-Simulation.ps1') @args
}

# A benchmark is a Command of bench/, or a Script that needs the product and perhaps Samples and further Projects.
$benchmarks = [ordered]@{
    datapath  = @{ Command = @() }
    web       = @{ Command = @('web') }
    mirror    = @{ Command = @('mirror') }
    pauses    = @{ Script = 'Start-PauseBenchmark.ps1' }
    handovers = @{ Script = 'Start-HandoverBenchmark.ps1' }
    upgrade   = @{ Script = 'Start-UpgradeBenchmark.ps1' }
    service   = @{ Script = 'Start-ServiceBenchmark.ps1' }
    compose   = @{ Script = 'Start-ComposeBenchmark.ps1' }
    rollouts  = @{ Script = 'Start-RolloutBenchmark.ps1' }
    scale     = @{ Script = 'Start-ReleaseBenchmark.ps1' }
    spread    = @{ Script = 'Start-SpreadBenchmark.ps1' }
    status    = @{ Script = 'Start-StatusBenchmark.ps1'; Projects = 'tests/FakeNode' }
    paper     = @{ Script = 'Start-PaperEvaluation.ps1'; Projects = 'tests/Simulation', 'bench'; Samples = 'cfs', 'irislog' }
}

# It has no param block: PowerShell would bind the benchmark's options.
function Invoke-Bench {
    if (-not $args.Count) { return 'datapath', 'web' | ForEach-Object { Invoke-Bench $_ } }
    if ($args[0] -like '-*') { return Invoke-Bench datapath @args }
    $name, $options = "$($args[0])", @($args | Select-Object -Skip 1)
    $benchmark = $benchmarks[$name] ?? $(throw "There is no benchmark '$name'. There are: $($benchmarks.Keys -join ', ').")
    if ($benchmark['Script']) {
        Invoke-Build -Sample ($benchmark['Samples'] ?? @())
        foreach ($project in $benchmark['Projects']) {
            Invoke-Step "Building $project" { dotnet build $project --configuration Release --nologo --verbosity quiet }
        }
        return & (Join-Path $PSScriptRoot 'bench' $benchmark.Script) -Artifacts $out @options
    }
    Invoke-Build -Unneeded vmrecipe, sourcerouter, help
    Publish-Concurrently @(
        @{ Name = 'the benchmark'; Project = 'bench'; Destination = 'bench' }
        @{ Name = 'bare YARP'; Project = 'bench/BareYarp'; Destination = 'bench' }
    )
    $paths = '--daemon', (Join-Path $out 'vmproxy/vmproxy'), '--results', (Join-Path $PSScriptRoot 'bench/results')
    & (Join-Path $out 'bench/vmbench') $benchmark.Command @options @paths
    if ($LASTEXITCODE -ne 0) { throw "The benchmark ended with status $LASTEXITCODE." }
}

function Invoke-Package {
    param(
        # Packages the programs of Build: for this host's architecture and glibc only. Without micromamba, that is the default.
        [switch] $HostOnly,

        # Uses the last build instead of running Build.
        [switch] $NoBuild
    )
    $isRelease = -not $HostOnly -and (Initialize-ReleaseToolchain)
    if ($NoBuild) { Assert-Build } else { Invoke-Build -Unneeded sourcerouter }
    if ($isRelease) {
        foreach ($target in $script:ReleaseTargets) { Publish-ReleaseProgram -Target $target }
    }
    Copy-NodeProgram
    New-ModulePackage -Destination (Join-Path $out 'package')
    Write-NodeProgramSummary
}

function Invoke-Install {
    Invoke-Build -Unneeded sourcerouter
    Write-Host "The module is installed in $(Install-BuiltModule)."
}

function Invoke-Document {
    Build-Source src/VersionManager.Cmdlets, src/VersionManager.HelpBuilder
    Write-CmdletHelp -Target (Join-Path $PSScriptRoot 'docs/cmdlets')
    foreach ($project in 'Architecture.Tests', 'VersionManager.Recipes.Tests') {
        Invoke-Step "Writing the pages that $project checks" {
            dotnet run --project "tests/$project" -c Release -e VM_UPDATE_DOCS=1 '--' -class '*.ManualTests'
        }
    }
}

function Invoke-Format {
    Invoke-Step 'Restoring the tools' { dotnet tool restore }
    Invoke-Step 'Laying out the C#' { dotnet csharpier format src samples tests bench }
}

function Invoke-Clean {
    foreach ($folder in 'src', 'tests', 'samples', 'bench') {
        Get-ChildItem $folder -Recurse -Directory -Include bin, obj -ErrorAction Ignore | Remove-Item -Recurse -Force
    }
    Get-ModuleLink | Get-Item -ErrorAction Ignore | Where-Object LinkTarget | Remove-Item
    if (Test-Path $out) { Remove-Item $out -Recurse -Force }
}

Push-Location $PSScriptRoot
Start-CompilerServer
$progress = Start-ProgressReport
try {
    if ($benchmarks[$Task]) { Invoke-Bench $Task @args } else { & "Invoke-$Task" @args }
}
finally {
    $progress.Dispose()
    Stop-CompilerServer
    Pop-Location
}
