# The earlier build: making it, and running its module.

# Builds a commit with its own build.ps1, unless the cache has it. Returns its out folder.
function Build-Commit {
    param([string] $Commit, [string] $Cache)
    $repository = Join-Path $PSScriptRoot '../..'
    $hash = git -C $repository rev-parse --verify --quiet --end-of-options "$Commit^{commit}"
    if ($LASTEXITCODE -ne 0) { throw "'$Commit' is not a commit of this repository. Fetch it, or name a build with -FromBuild." }
    $build = Join-Path $Cache $hash
    if (Test-Path -LiteralPath $build) { return $build }

    Write-Host "Building $Commit into $build"
    # Outside this checkout, whose MSBuild and analyzer settings would apply to it.
    $checkout = [IO.Directory]::CreateTempSubdirectory('vm-compat-').FullName
    try {
        $null = Invoke-Tool git clone --quiet --shared --no-checkout $repository $checkout
        $null = Invoke-Tool git -C $checkout checkout --quiet --detach $hash
        # It is built with this checkout's SDK, which has newer warnings, and needs no older native compiler then.
        Copy-Item -LiteralPath "$repository/global.json" -Destination $checkout
        $projects = Get-ChildItem -LiteralPath $checkout -Recurse -File | Where-Object Extension -In .csproj, .ps1
        $null = Invoke-Tool sed --in-place 's/net10[.]0/net11.0/g' @($projects.FullName)
        Set-Content -LiteralPath "$checkout/Directory.Build.rsp" -Value '-p:TreatWarningsAsErrors=false'
        # Commits that have no quick build ignore the switch.
        & (Join-Path $PSHOME pwsh) -NoProfile -File "$checkout/build.ps1" Build -Optimized | Out-Host
        if ($LASTEXITCODE -ne 0) { throw "The build of $Commit failed. Its output is above." }
        # Renamed last, so that an interrupted copy is not taken for a build.
        $null = New-Item -ItemType Directory -Path "$build.partial" -Force
        $null = Invoke-Tool cp -a "$checkout/out/module" "$checkout/out/vmproxy" "$build.partial"
        Move-Item -LiteralPath "$build.partial" -Destination $build
    }
    finally {
        Remove-Item -LiteralPath $checkout -Recurse -Force
    }
    $build
}

# Runs a script with the earlier module, connected to all nodes. A job, because a process can load only one build of the module.
# If the earlier build has no module, this build's runs it.
function Invoke-EarlierModule {
    param([psobject] $Run, [scriptblock] $Script, [object[]] $ArgumentList = @())
    if (-not $Run.HasModule) {
        $null = & $Script @ArgumentList
        return
    }
    $module, $hosts, $text = "$($Run.Earlier)/module/VersionManager", $Run.Hosts, "$Script"
    $null = Start-Job {
        $ErrorActionPreference = 'Stop'
        $ProgressPreference = 'SilentlyContinue'
        Import-Module $using:module
        $null = $using:hosts | Connect-VmNode
        & ([scriptblock]::Create($using:text)) @using:ArgumentList
    } | Receive-Job -Wait -AutoRemoveJob
}
