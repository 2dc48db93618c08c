# The steps of build.ps1's tasks. Dot-source it; it uses build.ps1's $out and $flavor.

. (Join-Path $PSScriptRoot 'Progress.ps1')

# Runs a step and reports it. A tool's output is shown only if it fails.
function Invoke-Step {
    param([string] $Name, [scriptblock] $Command)
    $null = Start-Step $Name
    $outcome = 'failed'
    try {
        $said = @(& $Command 2>&1)
        if ($LASTEXITCODE -eq 0) { $outcome = '' }
    }
    finally { Complete-Step $Name $outcome }
    if ($outcome) {
        $said | ForEach-Object { [Console]::Error.WriteLine("$_") }
        throw "$Name failed with status $LASTEXITCODE. Its output is above."
    }
}

function Build-Project {
    param([string] $Name, [string] $Project, [string[]] $Property = @())
    Invoke-Step "Building $Name" { dotnet build $Project @Property --configuration Release --nologo --verbosity quiet }
}

# One compiler process serves all projects of a task and ends with the task; otherwise each project would start its own.
function Start-CompilerServer {
    $env:UseSharedCompilation = 'true'
    $env:SharedCompilationId = "versionmanager-$PID"
}

function Stop-CompilerServer {
    Get-Process -Name VBCSCompiler* -ErrorAction Ignore | Where-Object CommandLine -Like "*versionmanager-$PID*" | Stop-Process
    # The socket of a process that was killed stays behind.
    Remove-Item (Join-Path ([IO.Path]::GetTempPath()) "versionmanager-$PID") -ErrorAction Ignore
}

# The runtime identifier of this host: linux-x64 or linux-arm64.
function Get-HostRuntime {
    "linux-$([Runtime.InteropServices.RuntimeInformation]::OSArchitecture)".ToLowerInvariant()
}

# The folder in out/ with the node programs for a runtime.
function Get-NodeProgramFolder {
    param([string] $Runtime)
    $Runtime -eq (Get-HostRuntime) ? 'vmproxy' : "vmproxy-$Runtime"
}

function Get-NodeProgramFile {
    param([string] $Runtime)
    'vmproxy', 'vmgateway', 'vmrecipe' | ForEach-Object { Join-Path $out (Get-NodeProgramFolder $Runtime) $_ }
}

# The runtimes for which out/ has node programs.
function Get-BuiltRuntime {
    Get-HostRuntime
    Get-ChildItem -LiteralPath $out -Filter 'vmproxy-linux-*' -Name | ForEach-Object { $_ -replace '^vmproxy-' }
}

function Assert-Build {
    $missing = @(Get-NodeProgramFile (Get-HostRuntime)) + (Join-Path $out 'module/VersionManager/VersionManager.psd1') |
        Where-Object { -not (Test-Path -LiteralPath $_) }
    if ($missing) { throw "There is no build to use: $(@($missing)[0]) is missing. Leave out -NoBuild." }
    if ($flavor -ne 'Quick' -and (Get-ChildItem -LiteralPath (Join-Path $out 'vmproxy') -Filter '*.quick')) {
        throw 'The last build was a quick one, and this task needs optimized programs. Leave out -NoBuild.'
    }
}

# What runs on nodes.
function Get-NodeProgram {
    param([string] $Runtime = (Get-HostRuntime))
    $target = @{ Destination = Get-NodeProgramFolder $Runtime; Runtime = $Runtime }
    $target + @{ Name = 'the daemon'; Project = 'src/ProxyService'; File = 'vmproxy' }
    $target + @{ Name = 'the gateway'; Project = 'src/GatewayService'; File = 'vmgateway' }
}

# What runs the recipes' hooks. It is not installed on nodes: each release that needs it has a copy.
function Get-RecipeProgram {
    param([string] $Runtime = (Get-HostRuntime))
    @{ Name = "the recipes' program"; Project = 'src/VersionManager.Recipes'; File = 'vmrecipe'
        Destination = Get-NodeProgramFolder $Runtime; Runtime = $Runtime }
}

# A sample in its two versions.
function Get-SampleProgram {
    param([string] $Name)
    foreach ($version in 1, 2) {
        $about = @{ Name = "$Name $version.0"; Destination = "$Name/$version.0" }
        switch ($Name) {
            'sourcerouter' { $about + @{ Project = "samples/SourceRouter/V$version" } }
            'cfs' { $about + @{ Project = 'samples/Cfs'; Property = "-p:CfsVersion=$version" } }
            'irislog' { $about + @{ Project = 'samples/IrisLog'; Property = "-p:IrisLogVersion=$version" } }
        }
    }
}

# Publishes lanes of programs, two lanes at a time. The programs of a lane share projects, and are published in sequence.
function Publish-Lane {
    param([object[][]] $Lane)
    $folder, $steps = $PWD, (Join-Path $PWD 'scripts/build/Steps.ps1')
    $Lane | ForEach-Object -ThrottleLimit 2 -Parallel {
        Set-Location $using:folder
        $out = $using:out
        $script:flavor = $using:flavor
        . $using:steps
        foreach ($program in $_) { Publish-Program @program }
    }
}

# Publishes a project as one native file in out/ (Native AOT). Beside a quick build lies PROJECT.quick, with a hash of its inputs.
function Publish-Program {
    param(
        [string] $Name,
        [string] $Project,
        [string] $File = (Select-Xml -Path "$Project/*.csproj" -XPath '//AssemblyName' | ForEach-Object { $_.Node.InnerText }),
        [string] $Destination,
        [string[]] $Property = @(),
        [string] $Runtime = (Get-HostRuntime)
    )
    $folder = [IO.Directory]::CreateDirectory((Join-Path $out $Destination)).FullName
    $stamp = Join-Path $folder "$(Split-Path $Project -Leaf).quick"
    $isQuick = $flavor -eq 'Quick'
    if ($isQuick) {
        # MSBuild compares times, and would compile again after a rebase, or after the analyzers ran on a library.
        $inputs = Get-InputHash $Project
        $built = [IO.File]::Exists($stamp) ? [IO.File]::ReadAllText($stamp) : ''
        $program = Join-Path $folder $File
        if ($built -eq $inputs -and [IO.File]::Exists($program)) { return }
        # The symbols of an optimized build.
        [IO.File]::Delete("$program.dbg")
        [IO.File]::WriteAllText($stamp, 'unfinished')
    }
    # Packages have no symbols, and writing them takes much of the compiler's time.
    if ($flavor -eq 'Shipped') { $Property += '-p:NativeDebugSymbols=false' }
    Invoke-Step "Publishing $Name$($isQuick ? '' : ', optimized')" {
        dotnet publish $Project @Property "-p:Flavor=$flavor" --configuration Release --runtime $Runtime --output $folder `
            --nologo --verbosity quiet
    }
    if ($isQuick) { [IO.File]::WriteAllText($stamp, $inputs) } else { [IO.File]::Delete($stamp) }
}

# A project's folder, and the folders of the projects and files that it includes.
function Get-InputFolder {
    param([string] $Folder)
    $Folder
    foreach ($file in [IO.Directory]::GetFiles((Join-Path $PWD $Folder), '*.csproj')) {
        foreach ($item in Select-Xml -LiteralPath $file -XPath '//*[starts-with(@Include, "../")]') {
            $included = Join-Path $PWD $Folder ($item.Node.Include -replace '/(\*\*/)?[^/]*$')
            Get-InputFolder ([IO.Path]::GetRelativePath($PWD, $included))
        }
    }
}

# A hash of the SDK's version, the build's settings and a project's sources.
function Get-InputHash {
    param([string] $Project)
    $paths = @(Get-InputFolder $Project | Sort-Object -Unique) + @(Resolve-Path -Relative 'Directory.*', '*/Directory.*') +
        'global.json', 'scripts/build/Quick.props'
    $files = find @paths '(' -name bin -o -name obj -o -name '*.md' ')' -prune -o -type f -exec sha256sum '{}' +
    if ($LASTEXITCODE -ne 0) { throw "The sources of $Project cannot be read." }
    [Array]::Sort($files, [StringComparer]::Ordinal)
    $bytes = [Text.Encoding]::UTF8.GetBytes("$(dotnet --list-sdks) $files")
    [Convert]::ToHexString([Security.Cryptography.SHA256]::HashData($bytes))
}

# Writes help from the comments in the cmdlets' source: MAML for Get-Help if the target is a file, pages if it is a folder.
function Write-CmdletHelp {
    param([string] $Target)
    Invoke-Step "Writing the cmdlets' help" {
        dotnet src/VersionManager.HelpBuilder/bin/Release/net10.0/VersionManager.HelpBuilder.dll `
            src/VersionManager.Cmdlets/bin/Release/net8.0/VersionManager.Cmdlets.dll $Target
    }
}

# The module's project lays out its folder. This adds the help, and the programs that it copies to nodes and into releases.
function Publish-FleetModule {
    Write-CmdletHelp -Target (Join-Path $out 'module/VersionManager/en-US/VersionManager.Cmdlets.dll-Help.xml')
    Copy-NodeProgram
    New-ModuleLink
}

function Copy-NodeProgram {
    $bin = Join-Path $out 'module/VersionManager/bin'
    Get-ChildItem -LiteralPath $bin -Directory -Filter 'linux-*' | Remove-Item -Recurse
    foreach ($runtime in Get-BuiltRuntime) {
        $folder = [IO.Directory]::CreateDirectory((Join-Path $bin $runtime))
        $built = Get-NodeProgramFile $runtime | Where-Object { Test-Path -LiteralPath $_ }
        Copy-Item -LiteralPath $built -Destination $folder.FullName
    }
}

# What PowerShell looks for beside the manifest. Links with these names make the manifest in the checkout's root importable.
function Get-ModuleLink {
    'bin'
    (Get-ChildItem module -Name) -ne 'testbed'
}

function New-ModuleLink {
    foreach ($name in Get-ModuleLink) {
        $target = "out/module/VersionManager/$name"
        $existing = Get-Item $name -ErrorAction Ignore
        if (-not $existing) { $null = New-Item -ItemType SymbolicLink -Path $name -Target $target }
        elseif ($existing.LinkTarget -ne $target) {
            Write-Warning "'$name' is not a link to '$target'. To import ./VersionManager.psd1, move it away and build again."
        }
    }
}
