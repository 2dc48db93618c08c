# Builds the programs in out/. Steps.ps1 dot-sources it; it uses build.ps1's $out and $flavor.
# A program is described by the parameters of Publish-Program.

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
    if ($flavor -ne 'Quick' -and (Test-QuickBuild)) {
        throw 'The last build was a quick one, and this task needs optimized programs. Leave out -NoBuild.'
    }
}

# Whether one of the node programs in out/ is a quick build.
function Test-QuickBuild {
    [bool](Get-NodeProgram | Where-Object { (Read-Stamp $_) -like 'Quick *' })
}

# What runs on nodes, the slowest to compile first. Each release that needs the recipes' program has a copy of it.
function Get-NodeProgram {
    param([string] $Runtime = (Get-HostRuntime))
    $whole = @{ Destination = Get-NodeProgramFolder $Runtime; Runtime = $Runtime; ReuseAssembly = $true }
    $part = @{ Destination = "parts/$Runtime"; Runtime = $Runtime; ReuseAssembly = $true }
    $part + @{ Name = 'the daemon'; Project = 'src/ProxyService'; File = 'vmproxy' }
    $whole + @{ Name = "the recipes' program"; Project = 'src/VersionManager.Recipes'; File = 'vmrecipe' }
    $whole + @{ Name = 'the gateway'; Project = 'src/GatewayService'; File = 'vmgateway' }
    $part + @{ Name = "the guests' agent"; Project = 'src/VersionManager.Agent'; File = 'vmagent' }
}

# A sample in its two versions.
function Get-SampleProgram {
    param([string] $Name)
    foreach ($version in 1, 2) {
        $about = @{ Name = "$Name $version.0"; File = $Name; Destination = "$Name/$version.0" }
        switch ($Name) {
            'sourcerouter' { $about + @{ Project = "samples/SourceRouter/V$version"; ReuseAssembly = $true } }
            'cfs' { $about + @{ Project = 'samples/Cfs'; Property = "-p:CfsVersion=$version" } }
            'irislog' { $about + @{ Project = 'samples/IrisLog'; Property = "-p:IrisLogVersion=$version" } }
        }
    }
}

# Writes the file that nodes get: the daemon, the agent, the agent's length and a signature. AgentFile.cs reads it.
function Join-Daemon {
    param([string] $Runtime = (Get-HostRuntime))
    $folder = [IO.Directory]::CreateDirectory((Join-Path $out (Get-NodeProgramFolder $Runtime))).FullName
    $agent = [IO.File]::ReadAllBytes((Join-Path $out "parts/$Runtime/vmagent"))
    [IO.File]::Copy((Join-Path $out "parts/$Runtime/vmproxy"), "$folder/vmproxy.new", $true)
    $writer = [IO.BinaryWriter]::new([IO.File]::Open("$folder/vmproxy.new", 'Append'))
    try {
        $writer.Write($agent, 0, $agent.Length)
        $writer.Write($agent.LongLength)
        $writer.Write([char[]]"vmagent`n")
    }
    finally { $writer.Dispose() }
    [IO.File]::Move("$folder/vmproxy.new", "$folder/vmproxy", $true)
}

# Returns the programs to publish, each with the hash of its inputs. A quick task keeps any build of unchanged sources, even an
# optimized one. An unneeded program is never published: it is deleted if its sources have changed.
function Select-OutdatedProgram {
    param([hashtable[]] $Program, [string[]] $Unneeded)
    foreach ($each in $Program) {
        # MSBuild compares times, and would compile again after a rebase, or after the analyzers ran on a library.
        $inputs = Get-InputHash $each.Project
        $file = Join-Path $out $each.Destination $each.File
        $isCurrent = [IO.File]::Exists($file) -and (Read-Stamp $each) -like "* $inputs"
        if ($each.File -in $Unneeded) {
            if (-not $isCurrent) { Remove-Program $each }
        }
        elseif (-not $isCurrent -or $flavor -ne 'Quick') { $each + @{ Inputs = $inputs } }
    }
}

# A stamp has the flavor of a published program and the hash of its inputs.
function Get-StampPath {
    param([hashtable] $Program)
    Join-Path $out 'stamps' $Program.Destination $Program.File
}

function Read-Stamp {
    param([hashtable] $Program)
    $path = Get-StampPath $Program
    [IO.File]::Exists($path) ? [IO.File]::ReadAllText($path) : ''
}

function Remove-Program {
    param([hashtable] $Program)
    $file = Join-Path $out $Program.Destination $Program.File
    $paths = $file, "$file.dbg", (Get-StampPath $Program)
    if ($Program.Destination -like 'parts/*') { $paths += Join-Path $out (Get-NodeProgramFolder $Program.Runtime) 'vmproxy' }
    foreach ($path in $paths) { if ([IO.File]::Exists($path)) { [IO.File]::Delete($path) } }
}

# Compiles the C# of projects, and of those that they refer to, in one run of MSBuild. The analyzers run when the tests are built.
function Build-Source {
    param([string[]] $Project)
    $solution = Join-Path ([IO.Directory]::CreateDirectory($out).FullName) 'sources.slnx'
    $entries = foreach ($folder in $Project) {
        "<Project Path=`"../$folder/$(Get-ChildItem -LiteralPath $folder -Filter *.csproj -Name)`" />"
    }
    Set-Content -LiteralPath $solution -Value "<Solution>$entries</Solution>"
    # Otherwise a project that the solution does not list is built for Debug.
    Build-Project 'the sources' $solution '-p:RunAnalyzers=false', '-p:ShouldUnsetParentConfigurationAndPlatform=false'
}

# Publishes two projects at a time, because the native compiler works in one thread for much of its time.
function Publish-Concurrently {
    param([hashtable[]] $Program)
    $folder, $steps = $PWD, (Join-Path $PWD 'scripts/build/Steps.ps1')
    $Program | ForEach-Object Project | Select-Object -Unique | ForEach-Object -ThrottleLimit 2 -Parallel {
        Set-Location $using:folder
        $out = $using:out
        $script:flavor = $using:flavor
        . $using:steps
        foreach ($each in $using:Program | Where-Object Project -EQ $_) { Publish-Program @each }
    }
}

# Publishes a project as one file in out/.
function Publish-Program {
    param(
        [string] $Name,
        [string] $Project,
        [string] $File = (Select-Xml -Path "$Project/*.csproj" -XPath '//AssemblyName' | ForEach-Object { $_.Node.InnerText }),
        [string] $Destination,
        [string[]] $Property = @(),
        [string] $Runtime = (Get-HostRuntime),

        # Takes the assemblies of the last Build-Source, instead of compiling the C# again for the runtime.
        [switch] $ReuseAssembly,

        # The hash for the stamp.
        [string] $Inputs = 'unknown'
    )
    $program = @{ Destination = $Destination; File = $File; Runtime = $Runtime }
    Remove-Program $program
    $isQuick = $flavor -eq 'Quick'
    # A restore for a managed program would drop the native compiler's package, and so make the project's assembly out of date.
    if ($ReuseAssembly) { $Property += '-p:ReuseAssembly=true', ($isQuick ? '--no-restore' : '--no-dependencies') }
    # Packages have no symbols, and writing them takes much of the compiler's time.
    if ($flavor -eq 'Shipped') { $Property += '-p:NativeDebugSymbols=false' }
    # A second MSBuild process would take longer to start than to read the referenced projects.
    Invoke-Step "Publishing $Name$($isQuick ? '' : ', optimized')" {
        Invoke-MSBuild publish $Project @Property "-p:Flavor=$flavor" '-p:RunAnalyzers=false' --runtime $Runtime `
            --output (Join-Path $out $Destination) '-maxCpuCount:1'
    }
    $stamp = [IO.FileInfo](Get-StampPath $program)
    $stamp.Directory.Create()
    [IO.File]::WriteAllText($stamp.FullName, "$flavor $Inputs")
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
        'global.json', 'scripts/build/Quick.props', 'scripts/build/Compile.targets'
    $files = find @paths '(' -name bin -o -name obj -o -name '*.md' ')' -prune -o -type f -exec sha256sum '{}' +
    if ($LASTEXITCODE -ne 0) { throw "The sources of $Project cannot be read." }
    [Array]::Sort($files, [StringComparer]::Ordinal)
    $bytes = [Text.Encoding]::UTF8.GetBytes("$(dotnet --list-sdks) $files")
    [Convert]::ToHexString([Security.Cryptography.SHA256]::HashData($bytes))
}
