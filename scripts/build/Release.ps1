# Release builds of the node programs: for every architecture, and linked against an old glibc. Dot-source it after Steps.ps1,
# in the checkout's root; it uses build.ps1's $out.

# The glibc of RHEL 8 and Debian 10.
$script:OldestGlibc = [version]'2.28'

$script:ReleaseTargets = @(
    @{ Runtime = 'linux-x64'; Processor = 'x86_64'; Sysroot = 'sysroot_linux-64'; Compiler = 'gcc-x86-64-linux-gnu' }
    @{ Runtime = 'linux-arm64'; Processor = 'aarch64'; Sysroot = 'sysroot_linux-aarch64'; Compiler = 'gcc-aarch64-linux-gnu' }
)

function Get-Sysroot {
    param([hashtable] $Target)
    Join-Path $out "sysroots/$($Target.Processor)-conda-linux-gnu/sysroot"
}

# Downloads conda-forge's sysroots once, and checks the linkers. Returns false, with a warning, if it cannot download them.
function Initialize-ReleaseToolchain {
    $alternative = "To package only this host's architecture and glibc, run: ./build.sh package -HostOnly"
    $prefix = Join-Path $out 'sysroots'
    # micromamba writes a package's record after its files.
    $missing = $script:ReleaseTargets |
        Where-Object { -not [IO.Directory]::Exists("$prefix/conda-meta") -or
            -not [IO.Directory]::GetFiles("$prefix/conda-meta", "$($_.Sysroot)-$script:OldestGlibc-*.json") }
    if ($missing -and -not (Get-Command micromamba -ErrorAction Ignore)) {
        Write-Warning ("micromamba is not on PATH, so the packages will only suit this host's architecture and glibc. " +
            "Install it to package for x86-64 and arm64 nodes with glibc $script:OldestGlibc or newer.")
        return $false
    }
    foreach ($target in $script:ReleaseTargets) {
        $compiler = "$($target.Processor)-linux-gnu-gcc"
        if (-not (Get-Command $compiler -ErrorAction Ignore)) {
            throw "A release needs $compiler. On Debian, install $($target.Compiler). $alternative"
        }
    }
    if (-not $missing) { return $true }
    if (Test-Path -LiteralPath $prefix) { Remove-Item -LiteralPath $prefix -Recurse -Force }
    $packages = $script:ReleaseTargets | ForEach-Object { "$($_.Sysroot)=$script:OldestGlibc" }
    Invoke-Step 'Downloading the sysroots' {
        micromamba create --yes --quiet --prefix $prefix --override-channels --channel conda-forge --no-deps @packages
    }
    $true
}

# Publishes the node programs for one of the targets from the assemblies of the last build, and checks them.
function Publish-ReleaseProgram {
    param([hashtable] $Target)
    $triple = "$($Target.Processor)-linux-gnu"
    $sysroot = Get-Sysroot $Target
    Assert-LibcFunction -Sysroot $sysroot
    # MSBuild links again only if its output is missing or old. So a release has its own output, and shares the compiled code.
    $linked = Join-Path $out 'linking/'
    $properties = @(
        "-p:SysRoot=$sysroot"
        "-p:GccFolder=$(Split-Path (& "$triple-gcc" -print-libgcc-file-name))"
        "-p:ObjCopyName=$triple-objcopy"
        "-p:NativeOutputPath=$linked"
    )
    foreach ($program in Get-NodeProgram -Runtime $Target.Runtime) {
        if (Test-Path -LiteralPath $linked) { Remove-Item -LiteralPath $linked -Recurse }
        $program.Name += " for $($Target.Runtime) with glibc $script:OldestGlibc"
        Publish-Program @program -Property $properties
        $file = Join-Path $out $program.Destination $program.File
        $needed = Get-NeededGlibc -Path $file
        if ($needed -gt $script:OldestGlibc) { throw "$file needs glibc $needed, but a release must run on $script:OldestGlibc." }
    }
    Remove-Item -LiteralPath $linked -Recurse
    Join-Daemon -Runtime $Target.Runtime
}

# The newest glibc version among an ELF file's version needs.
function Get-NeededGlibc {
    param([string] $Path)
    $versions = @(env LC_ALL=C readelf --version-info --wide $Path | Select-String 'Name: GLIBC_(\S+)' |
            ForEach-Object { $_.Matches[0].Groups[1].Value })
    if (-not $versions) { throw "$Path is not linked against glibc." }
    # Such as GLIBC_ABI_DT_RELR, which only recent loaders have.
    $unknown = $versions -notmatch '^[\d.]+$'
    if ($unknown) { throw "$Path needs GLIBC_$($unknown[0]), which is not a version number." }
    [version[]]$versions | Sort-Object | Select-Object -Last 1
}

# P/Invoke looks functions up at run time, so the linker does not notice one that an old glibc lacks.
function Assert-LibcFunction {
    param([string] $Sysroot, [string] $Source = 'src')
    $exported = readelf --dyn-syms --wide (Join-Path $Sysroot 'lib64/libc.so.6') |
        Select-String ' \d+ (\w+)@@' | ForEach-Object { $_.Matches[0].Groups[1].Value }
    $files = Get-ChildItem -LiteralPath $Source -Recurse -Filter *.cs | Select-String '"libc[".]' -List | ForEach-Object Path
    $missing = Select-String -LiteralPath $files 'EntryPoint = "(\w+)"' |
        ForEach-Object { $_.Matches[0].Groups[1].Value } | Where-Object { $_ -cnotin $exported }
    if ($missing) { throw "glibc $script:OldestGlibc does not export $($missing -join ', '), which the node programs call." }
}

# Says where the node programs of the built module run.
function Write-NodeProgramSummary {
    foreach ($runtime in Get-BuiltRuntime) {
        $needed = Get-NodeProgramFile -Runtime $runtime | ForEach-Object { Get-NeededGlibc -Path $_ } | Sort-Object
        Write-Host "Node programs for ${runtime}: they need glibc $($needed[-1]) or newer."
    }
}
